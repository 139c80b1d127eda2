"""A database with data in it, and a writer that copies much of it again and again in single transactions."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import suppress
from time import monotonic

from colonnade.drill.sql.classify import words
from colonnade.drill.sql.driver import ERRORS
from colonnade.drill.sql.routes import Route, Routes
from colonnade.errors import UserError
from colonnade.model.scripts import sql_script
from colonnade.onhost.lib.sizes import format_size
from colonnade.onhost.lib.time_limit import wait_at_most

TABLES, COPY = sql_script("drill/workload", "bulk-tables"), sql_script("drill/workload", "bulk-copy")
# Bytes of a row, of one step of the filling, and at most of one transaction of the writer.
ROW, STEP, LARGEST = 1024, 128_000_000, 256_000_000
FILL = "INSERT INTO colonnade_drill.data SELECT id, repeat(md5(id::text), 30) FROM generate_series({}, {}) AS id"
# Seconds after which a statement is given up: its server may be lost.
PATIENCE = 120.0


async def fill(routes: Routes, size: int, log: Callable[[str], None]) -> None:
    """Fills the database with `size` bytes of rows, and logs the progress."""
    for done in range(0, size, STEP):
        log(f"filling the database: {format_size(done)} of {format_size(size)}")
        try:
            await _execute(routes.up[0], FILL.format(done // ROW + 1, min(size, done + STEP) // ROW))
        except ERRORS as error:
            raise UserError("--data", f"the database could not be filled: {words(error)}", "use less") from error


async def write(routes: Routes, size: int, until: asyncio.Event) -> None:
    """Copies rows in large transactions until the end.

    It works a third of the time, so that a lab's replicas keep up.
    """

    async def repeat() -> None:
        """Copies rows forever, with a pause after each copy. Ignores database errors."""
        while True:
            started = monotonic()
            with suppress(*ERRORS, IndexError):
                await _execute(routes.up[0], COPY.replace(":rows", str(min(size, LARGEST) // ROW)))
            await asyncio.sleep(min(10.0, max(0.5, 2 * (monotonic() - started))))

    writer = asyncio.create_task(repeat())
    try:
        await until.wait()
    finally:
        writer.cancel()


async def _execute(route: Route, script: str) -> None:
    """Runs a script as one transaction on a new connection."""
    connection = await route.connect()
    try:
        await wait_at_most(connection.execute(f"BEGIN; {script}; COMMIT"), PATIENCE)
    finally:
        connection.terminate()
