"""The verbs of the command, and the module of each."""

from __future__ import annotations

# By the headings of --help. Verb: the module under colonnade.cli and the function or sub-app in it.
TOPICS = {
    "Write the spec": {
        "init": "init:init",
        "try": "trial:try_apps",
        "check": "check:check",
        "explain": "explain:explain",
        "schema": "schema:schema",
        "secrets": "secrets:app",
        "operators": "operators:app",
    },
    "Change the servers": {
        "plan": "plan:plan",
        "apply": "apply:apply",
        "scale": "scale:scale",
        "drain": "drain:drain",
        "undrain": "drain:undrain",
        "patch": "patch:patch",
    },
    "Run apps": {
        "deploy": "deploy:deploy",
        "rollback": "rollback:rollback",
        "restart": "restart:restart",
        "releases": "releases:releases",
        "exec": "exec:execute",
        "run-once": "run_once:run_once",
        "maintenance": "maintenance:maintenance",
    },
    "Watch the site": {
        "status": "status:status",
        "top": "top:top",
        "doctor": "doctor:doctor",
        "alerts": "alerts:app",
        "logs": "logs:logs",
        "events": "events:events",
        "trace": "trace:trace",
        "dashboard": "dashboard:dashboard",
    },
    "Manage data": {
        "backup": "backup:app",
        "restore": "restore:restore",
        "recover": "recover:recover",
        "psql": "psql:psql",
        "db": "db:app",
        "uploads": "uploads:app",
        "delete-data": "delete_data:delete_data",
    },
    "Keep a standby site": {
        "stand-by": "standby:stand_by",
        "take-over": "standby:take_over",
    },
    "Test failures": {
        "lab": "lab:app",
        "drill": "drill:app",
    },
}
VERBS = {verb: target for verbs in TOPICS.values() for verb, target in verbs.items()}
GROUPS = tuple(verb for verb, target in VERBS.items() if target.endswith(":app"))
"""Verbs that have verbs of their own."""
