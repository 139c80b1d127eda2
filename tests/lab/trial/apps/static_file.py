from right import app


def page():
    return '<script src="/assets/site.js"></script>'


app.view_functions["page"] = page
