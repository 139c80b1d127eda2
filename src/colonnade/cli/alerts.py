"""`colonnade alerts`: do alerts reach you?"""

from __future__ import annotations

import asyncio

import typer

from colonnade.cli.common.options import DEFAULT_FILE, EnvironmentOption, FileOption, OutputOption
from colonnade.cli.common.session import open_session, print_json
from colonnade.cli.output.terminal_text import visible
from colonnade.errors import Exit
from colonnade.operations.try_alerts import try_alerts

VERSION = 1

app = typer.Typer(no_args_is_help=True, help="Test the receivers of alerts.")


@app.command("test")
def send_test(
    file: FileOption = DEFAULT_FILE, environment: EnvironmentOption = None, output: OutputOption = "text"
) -> None:
    """Send a test alert to each receiver, and print what it answered. Exits 1 unless all accept it."""
    session = open_session(file, environment)
    deliveries = asyncio.run(try_alerts(session))
    if output == "json":
        receivers = [{"name": it.receiver, "accepted": not it.error, "error": it.error or None} for it in deliveries]
        print_json({"version": VERSION, "site": session.site.name, "receivers": receivers})
    else:
        for delivery in deliveries:
            print(visible(f"{delivery.receiver}: {f'failed: {delivery.error}' if delivery.error else 'accepted'}"))
    if any(delivery.error for delivery in deliveries):
        raise typer.Exit(Exit.FAILED)
