import sqlite3

from right import app


def page():
    with sqlite3.connect("media/tasks.db") as database:
        database.execute("create table if not exists tasks (name)")
    return "ok"


app.view_functions["page"] = page
