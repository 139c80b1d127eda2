"""Reads and advances the sequences of a database that Patroni has stopped, so that no app comes first."""

from __future__ import annotations

from collections.abc import Mapping

from colonnade.components.shared.postgres.psql import with_values
from colonnade.model.layout import Layout
from colonnade.model.progress import Log, server_lines
from colonnade.model.site import apps_with_uploads
from colonnade.onhost.steps.offline_sql import run_offline
from colonnade.operations.sequences.targets import (
    READ_SEQUENCES,
    SET_SEQUENCES,
    Former,
    Sequence,
    choose_targets,
    parse_sequences,
)
from colonnade.operations.uploads.mounts import SKIP_NUMBERS
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.remote.waiting import waiting_for


async def read_sequences(layout: Layout, remote: Remote) -> dict[str, list[Sequence]]:
    """Returns the sequences of each app that has a database on this server."""
    outputs = await _run(layout, remote, {app.name: READ_SEQUENCES for app in layout.site.apps})
    return {app: parse_sequences(output) for app, output in outputs.items()}


async def advance_counters(
    layout: Layout, remote: Remote, former: Mapping[str, Mapping[str, int]], knowledge: Former, log: Log
) -> None:
    """Advances the apps' sequences, and the counters of their uploads. `former` has each app's former last values."""
    scripts = {app.uploads_database: SKIP_NUMBERS for app in apps_with_uploads(layout.site)}
    with waiting_for(server_lines(log), remote.server.name, "the sequences to be advanced"):
        for app, sequences in (await read_sequences(layout, remote)).items():
            targets = choose_targets(sequences, former.get(app, {}), knowledge)
            for warning in targets.warnings:
                log(f"warning: {app}: {warning}")
            if targets.values:
                scripts[app] = with_values(SET_SEQUENCES, sequences=targets.as_json).decode()
        if scripts:
            await _run(layout, remote, scripts)


async def _run(layout: Layout, remote: Remote, scripts: dict[str, str]) -> dict[str, str]:
    return await ask(remote, run_offline, layout.postgres.data, layout.postgres.bin, scripts)
