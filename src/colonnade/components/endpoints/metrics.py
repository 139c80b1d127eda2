"""Which of HAProxy's metrics the monitors fetch from the endpoints.

HAProxy has about 75 series for each server line, and a web server has six lines for each worker.
"""

from __future__ import annotations

TRAFFIC = ("status", "current_sessions", "sessions_total", "http_responses_total")
UPSTREAM = (
    "current_queue",
    "connection_errors_total",
    "response_errors_total",
    "retry_warnings_total",
    "response_time_average_seconds",
)
METRICS = {
    "frontend": TRAFFIC,
    "backend": (*TRAFFIC, *UPSTREAM),
    "server": (*TRAFFIC, *UPSTREAM, "check_failures_total", "weight"),
}


def metrics_path() -> str:
    scopes = "&".join(f"scope={scope}" for scope in METRICS)
    names = ",".join(f"haproxy_{scope}_{name}" for scope, names in METRICS.items() for name in names)
    return f"/metrics?{scopes}&metrics={names}"
