"""An app's workers on a server: their instances, ports and units."""

from __future__ import annotations

from colonnade.components.app.sandbox import APPLIED, RETIRED, WORKERS
from colonnade.model.app import App
from colonnade.onhost.lib.unit_names import AppUnit, instance_name

FIRST_PORT = 8000
# Monitors, exporters and others have ports from 9000 on.
LATER_APPS, LATER_PORT = 10, 20000
PATRONI = 8008
CROWDED = 4
"""The position whose hundred has ports of nginx, keepalived and others. Only an app that runs there keeps it."""
# Workers from the fiftieth on do not fit into their app's hundred. No app has more than 64.
LATER_WORKERS, LATER_WORKERS_PORT = 50, 17000


def port(app: App, worker: int, generation: int = 0) -> int:
    """8001, 8002, … and 8051, 8052, … for the app at position 0; each app has a hundred."""
    if worker >= LATER_WORKERS:
        return LATER_WORKERS_PORT + 30 * app.position + 15 * generation + worker - LATER_WORKERS
    later = app.position - LATER_APPS
    block = FIRST_PORT + 100 * app.position if later < 0 else LATER_PORT + 100 * later
    at = block + 50 * generation + worker
    # No other worker has this port.
    return block + 50 if at == PATRONI else at


def position_of(first_port: int) -> int | None:
    """Of the app whose first worker has this port."""
    if FIRST_PORT < first_port < FIRST_PORT + 100 * LATER_APPS:
        return (first_port - FIRST_PORT) // 100
    return LATER_APPS + (first_port - LATER_PORT) // 100 if first_port > LATER_PORT else None


def environment_of(app: App, name: str) -> str:
    """File with the port of the instance of that name."""
    return f"{APPLIED}/{app.name}-{name}.env"


def instances(app: App) -> tuple[tuple[int, int], ...]:
    """(worker, generation), the first generation first."""
    return tuple((worker, generation) for generation in (0, 1) for worker in range(1, app.workers + 1))


def unit(app: App, worker: int, generation: int = 0) -> str:
    return AppUnit(app.name, instance=instance_name(worker, generation)).service


def serves(instance: str) -> str:
    """Shell: whether a worker of slot 0 has a release, is approved, and is not about to end. `instance` is its link."""
    candidate = f"{instance.rpartition(f'/{WORKERS}/')[0]}/candidate-0"
    return f"[ -e {instance} ] && [ ! -e {instance}.{RETIRED} ] && [ ! -e {candidate} ]"
