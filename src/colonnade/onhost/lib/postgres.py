"""Asks PostgreSQL on this server."""

from __future__ import annotations


def psql(*options: str, sockets: str = "", database: str = "postgres", program: str = "psql") -> list[str]:
    """Returns a psql command that prints bare rows. It reads no psqlrc, which could print lines or change settings."""
    return [program, "-AtqX", *(("-h", sockets) if sockets else ()), "-d", database, *options]
