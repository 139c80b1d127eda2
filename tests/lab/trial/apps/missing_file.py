from pathlib import Path

from right import app


def page():
    return Path("prices.json").read_text()


app.view_functions["page"] = page
