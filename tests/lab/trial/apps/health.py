import os

import psycopg
from right import app

# It stays open, so a trace shows no connection for a request.
database = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)
app.view_functions["health"] = lambda: str(database.execute("select 1").fetchone())
