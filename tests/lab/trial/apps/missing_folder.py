from pathlib import Path

from right import app


def page():
    return str(Path("media/avatars/a.png").write_text(""))


app.view_functions["page"] = page
