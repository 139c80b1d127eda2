import os

import psycopg

with psycopg.connect(os.environ["DATABASE_URL"]) as database:
    database.execute("create table if not exists notes (text text)")
