from right import app


def page():
    return "ok", {"Set-Cookie": "cart=1; HttpOnly"}


app.view_functions["page"] = page
