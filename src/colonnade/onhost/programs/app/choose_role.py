"""choose-role APP: prints the role as which a command should log in: the app's, or its reserve if the app is full."""

from __future__ import annotations

import asyncio

from colonnade.onhost.lib.own_files import read_settings, read_sql
from colonnade.onhost.lib.role_names import reserve_of
from colonnade.onhost.programs.app.guard_database import Database

NEEDS_RESERVE = read_sql(__name__, "needs-reserve.sql")


async def choose_role(cluster: Database, app: str) -> str:
    reserve = reserve_of(app)
    return reserve if await cluster.rows(NEEDS_RESERVE, app=app, reserve=reserve) else app


def main(app: str) -> None:
    login: dict[str, str] = read_settings()
    print(asyncio.run(choose_role(Database(**login), app)))
