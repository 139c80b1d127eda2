"""Asks PostgreSQL on this server."""

from __future__ import annotations

RECORD = "/etc/colonnade/postgresql-version"
"""Has the major version of the site."""
# PostgreSQL writes its limits into the WAL, and a replica that allows less stops there. So a PostgreSQL that runs
# without Patroni has Patroni's lowest limits.
LOWEST_LIMITS = {
    "max_connections": 25,
    "superuser_reserved_connections": 0,
    "reserved_connections": 0,
    "max_worker_processes": 2,
    "max_wal_senders": 3,
    "max_locks_per_transaction": 32,
}


def psql(*options: str, sockets: str = "", database: str = "postgres", program: str = "psql") -> list[str]:
    """Returns a psql command that prints bare rows. It reads no psqlrc, which could print lines or change settings."""
    return [program, "-AtqX", *(("-h", sockets) if sockets else ()), "-d", database, *options]
