"""Takes tasks from the default queue."""

from right import cache, query

while True:
    if task := cache.brpop("queue:default", 1):
        query("insert into notes values (%s) returning 1", f"done: {task[1].decode()}")
