"""Made-up inputs. `scale` is 1 for the small input, and 10 for the large one."""

from __future__ import annotations

import random
import shutil
from pathlib import Path

from bench.growth import APP

WORDS = [
    f"{start}{end}" for start in ("order", "item", "user", "cart", "mail", "page") for end in ("", "s", "_id", "_at")
]
# One line in 100,000 has the word that `logs --grep` searches, and one in 1,000 begins a traceback.
CHATTER = """
import random, sys
for n in range(int(sys.argv[1])):
    if n % 1000 == 500:
        print("Traceback (most recent call last):")
    elif n % 1000 == 501:
        print(f'  File "shop/views.py", line {n % 700}, in checkout')
    elif n % 1000 == 502:
        print(f"KeyError: {n}")
    else:
        state = "needle" if n % 100_000 == 77_777 else random.choice(("paid", "packed", "sent"))
        print(f"INFO shop.orders order {random.getrandbits(40):x} of customer {n % 9973} is {state}")
"""
# A shop with one large table and three smaller ones: 100 MB as text for each 200,000 orders.
FILL = """
DROP TABLE IF EXISTS customers, orders, items, events;
CREATE TABLE customers AS SELECT n AS id, md5(n::text) || '@example.com' AS email, md5((-n)::text) AS name
    FROM generate_series(1, {orders} / 4) AS n;
CREATE TABLE orders AS SELECT n AS id, 1 + n::bigint * 7919 % ({orders} / 4) AS customer,
    now() - n * interval '1 min' AS at, round((random() * 500)::numeric, 2) AS total
    FROM generate_series(1, {orders}) AS n;
CREATE TABLE items AS SELECT n AS id, 1 + n % {orders} AS order_id, left(md5(n::text), 12) AS sku,
    repeat('a thing to sell ', 2 + n % 5) AS title FROM generate_series(1, {orders} * 2) AS n;
CREATE TABLE events AS SELECT n AS id, jsonb_build_object('id', gen_random_uuid(), 'kind', 'order.changed',
    'note', repeat('the state of the order has changed. ', 4)) AS body FROM generate_series(1, {orders}) AS n;
ALTER TABLE customers ADD PRIMARY KEY (id), ADD UNIQUE (email);
ALTER TABLE orders ADD PRIMARY KEY (id), ADD FOREIGN KEY (customer) REFERENCES customers;
ALTER TABLE items ADD PRIMARY KEY (id), ADD FOREIGN KEY (order_id) REFERENCES orders;
ALTER TABLE events ADD PRIMARY KEY (id);
CREATE INDEX ON orders (customer);
CREATE INDEX ON items (order_id);
VACUUM ANALYZE customers, orders, items, events;
"""


def write_app(folder: Path, files: int = 0) -> None:
    """Writes the benchmarks' app anew, with so many files of 1 kB that no server has seen."""
    shutil.rmtree(folder, ignore_errors=True)
    shutil.copytree(APP, folder, ignore=shutil.ignore_patterns(".*", "*.age", "*.toml", "__pycache__"))
    write_files(folder / "templates", files)


def write_files(folder: Path, count: int) -> None:
    for number in range(count):
        path = folder / f"{number // 1000}/{number // 40}/{number}.html"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(" ".join(random.choices(WORDS, k=140)))


def write_blobs(folder: Path, megabytes: int) -> None:
    """Writes an app with files of 10 MB that cannot be compressed."""
    write_app(folder)
    for number in range(megabytes // 10):
        (folder / f"model-{number}.bin").write_bytes(random.randbytes(10_000_000))


def change_line(folder: Path) -> None:
    with (folder / "pages.py").open("a") as file:
        file.write(f"# {random.random()}\n")


def write_project(folder: Path, modules: int) -> None:
    """Writes a Flask project without a spec. Each module has 200 lines, and one in 20 reads a variable."""
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    (folder / "requirements.txt").write_text("flask\n")
    (folder / "app.py").write_text("import flask\n\nimport shop.part0.module0\n\napp = flask.Flask(__name__)\n")
    for number in range(modules):
        path = folder / f"shop/part{number // 50}/module{number}.py"
        path.parent.mkdir(parents=True, exist_ok=True)
        (path.parent / "__init__.py").touch()
        path.write_text(_module(number))


def _module(number: int) -> str:
    other = random.randrange(number + 1)
    lines = ["import os", f"from shop.part{other // 50} import module{other}"]
    if number % 20 == 0:
        lines.append(f'LIMIT = int(os.environ.get("LIMIT_{number}", "5"))')
    for function in range(28):
        first, second = random.sample(WORDS, 2)
        lines += [
            f"def handle_{function}({first}, {second}=None):",
            f'    """Returns the {first} that have {second}."""',
            f'    rows = [row for row in {first} if row.get("{second}") == {second}]',
            f"    if len(rows) > {function}:",
            f'        raise ValueError(f"too many {first}: {{len(rows)}}")',
            f'    return {{"{first}": rows, "total": sum(row["price"] for row in rows)}}',
            "",
        ]
    return "\n".join(lines)
