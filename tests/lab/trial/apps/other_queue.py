from right import app, cache


def page():
    return str(cache.lpush("queue:high", "a mail"))


app.view_functions["page"] = page
