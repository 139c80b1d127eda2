"""PostgreSQL logs slow queries with their plans, and queries that hold up a replica's replay."""

from __future__ import annotations

from collections.abc import Mapping

from colonnade.components.shared.postgres.settings import EXPLAIN, Value

# Not shared_preload_libraries: a change of this list needs no restart, and each new session takes it over.
PRELOAD = "session_preload_libraries"
DEFAULTS: Mapping[str, Value] = {
    f"{EXPLAIN}.log_min_duration": "1s",
    f"{EXPLAIN}.log_parameter_max_length": 0,
    "log_recovery_conflict_waits": "on",
}


def with_slow_queries(settings: Mapping[str, Value]) -> dict[str, Value]:
    """`settings` and what auto_explain needs. Their values and their libraries stay."""
    own = {name.lower(): str(value) for name, value in settings.items()}
    libraries = [library.strip() for library in f"{own.get(PRELOAD, '')},{EXPLAIN}".split(",") if library.strip()]
    return {
        PRELOAD: ",".join(dict.fromkeys(libraries)),
        **{name: value for name, value in DEFAULTS.items() if name not in own},
        **{name: value for name, value in settings.items() if name.lower() != PRELOAD},
    }
