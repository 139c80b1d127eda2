"""Asks PostgreSQL with psycopg2. Apart from postgres.py, since a program that imports a library starts more slowly."""

from __future__ import annotations

from typing import Any


class NoAnswer(Exception):
    """PostgreSQL has refused the login or a statement."""


class Client:
    """A connection in autocommit mode. Its first statement opens it, and a failure closes it."""

    def __init__(self, url: str = "", **login: object) -> None:
        self._url, self._login = url, login
        self._connection: Any = None

    @property
    def is_open(self) -> bool:
        return self._connection is not None

    def execute(self, statement: str, values: object = None) -> Any:
        """Runs the statement, and returns the cursor with its rows. Raises NoAnswer."""
        import psycopg2  # Only servers have it.

        try:
            if not self.is_open:
                self._connection = psycopg2.connect(self._url, **self._login)
                self._connection.autocommit = True
            cursor = self._connection.cursor()
            cursor.execute(statement, values)
        except psycopg2.Error as error:
            self.close()
            raise NoAnswer(" ".join(str(error).split())) from error
        return cursor

    def records(self, statement: str, values: object = None) -> list[dict[str, Any]]:
        """Runs the statement, and returns each row by the names of its columns."""
        cursor = self.execute(statement, values)
        columns = [column.name for column in cursor.description]
        return [dict(zip(columns, row, strict=True)) for row in cursor.fetchall()]

    def close(self) -> None:
        if self.is_open:
            self._connection.close()
        self._connection = None
