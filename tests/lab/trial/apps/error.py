from right import app


def page():
    return str(1 / 0)


app.view_functions["page"] = page
