from pathlib import Path

from right import app


def page():
    Path("exports").mkdir()


app.view_functions["page"] = page
