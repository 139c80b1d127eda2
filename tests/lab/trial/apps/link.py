from right import app


def page():
    return '<a href="http://localhost:8000/cart">cart</a>'


app.view_functions["page"] = page
