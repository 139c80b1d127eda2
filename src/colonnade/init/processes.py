"""Commands that a project declares: the web server, the migration, processes, and those that must not run."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Literal

from colonnade.init.account import Entry, Risk
from colonnade.init.found_app import FoundApp

DESTRUCTIVE = re.compile(
    r"(?<![a-z])(?:seed(?:s|er)?|reset|flush(?:all|db)?|drop(?:db)?|truncate|wipe|purge|destroy|fresh|loaddata"
    r"|fixtures?|restore|db:setup|schema:load|db push|migrate[: ](?:dev|refresh|rollback|down))(?![a-z])"
)
TESTS = re.compile(r"(?<![a-z])(?:tests?|pytest|rspec|jest|phpunit|e2e|cypress|lint)(?![a-z])")
ONE_OFF = re.compile(r"(?<![a-z])(?:init|setup|install|bootstrap|import|createsuperuser|collectstatic|build)(?![a-z])")
INTERACTIVE = re.compile(r"(?:^|[ /])(?:console|shell|bash|sh|tinker|sleep infinity|tail -f /dev/null)$")
DEVELOPMENT = re.compile(
    r"(?<![a-z])(?:watch|nodemon|runserver|reload|run dev|yarn dev|pnpm dev|start:dev|bin/dev\b|vite$)"
)
MIGRATION = re.compile(r"migrat|alembic upgrade|db upgrade|db:prepare")
SCHEDULER = re.compile(r"(?<![a-z])(?:(?:celery)?beat|(?:rq)?sched(?:uler?)?|crond?|clock)(?![a-z])")
WEB_SERVER = re.compile(r"\b(?:gunicorn|uvicorn|uwsgi|daphne|hypercorn|granian|nginx|runserver|flower|flask run)\b")
SERVER = re.compile(
    r"\b(rails s(erver)?|puma|gunicorn|uvicorn|phx\.server|(npm|pnpm|yarn)( run)? start|artisan serve)\b"
)
WORKER = re.compile(r"celery(?=.* worker)|rq ?worker|dramatiq|qcluster|run_huey|sidekiq|(?<= )beat")
"""What the source of an app suggests too."""
IMAGE_PATH = re.compile(r"(?:^|[\s='\"])/(?!tmp/|dev/|bin/(?:ba)?sh\b)\w")
Runs = Literal["always", "once", "unknown"]


def add_process(app: FoundApp, name: str, command: str, source: str, runs: Runs = "always") -> Entry:
    """Account for a process. `runs` says how the project's own deployment runs it."""
    entry = app.account.declare("process", name, source)
    if not app.image and app.path != "." and source in ("Procfile", "app.json"):
        # Commands start in the app's folder, and those of a Procfile in the project's.
        folder = rf"(?:\./)?{re.escape(app.path)}"
        command = re.sub(rf"^cd {folder}/? *(&&|;) *|(?<![^ ]){folder}/(?=\w)", "", command)
    entry.command = command
    # Names of queues and the like say nothing about the command.
    words = re.sub(r"(?:-Q|-q|--queues?|--schedule)[ =]\S+", "", f"{name} {command}").lower()
    if name == "release" or MIGRATION.search(words):
        key = "migrate"
    else:
        short = re.sub(r"^[^a-z]+", "", re.sub(r"[^a-z0-9_]", "_", name.lower())) or "process"
        # Long names often differ only at their end.
        short = f"{short[:10]}_{short[-10:]}" if short[21:] and short[:21] in app.processes else short[:21]
        is_scheduler = SCHEDULER.search(re.sub(r" --\S+", "", words))
        key = f"{'jobs' if is_scheduler else 'processes'}.{short}"

    def use() -> None:
        _put(app, entry, key, command)

    if not command:
        entry.ask("it has no command of its own. What does it run? Add that to processes", Risk.FAILURE)
    elif not app.image and WEB_SERVER.search(command):
        entry.leave_out("it serves HTTP, which the site's workers and web servers do")
    elif INTERACTIVE.search(command) or TESTS.search(name.lower()) or DEVELOPMENT.search(command):
        entry.leave_out(f"`{command}` is for development")
    elif key == "migrate" and (SERVER.search(command) or WORKER.search(command)):
        entry.ask(f"`{command}` migrates, and then keeps running. Which part belongs in migrate?", Risk.FAILURE)
    elif runs == "once" and key != "migrate":
        entry.leave_out(f"it runs once. If the site needs it: colonnade exec -- {command}")
    elif not app.image and IMAGE_PATH.search(command):
        entry.ask(f"`{command}` names a path outside of the app's folder. What is {key} without it?", Risk.FAILURE)
    elif DESTRUCTIVE.search(words) or TESTS.search(words) or (key != "migrate" and ONE_OFF.search(words)):
        _ask_destructive(entry, key, command, use)
    elif runs == "unknown" and key.startswith("processes."):
        entry.ask(f"`{command}` may be run only by hand. Does it run all the time? Add it to processes", Risk.FAILURE)
    else:
        use()
    if entry.state == "used" and re.search(r"celery .*beat.* (-s|--schedule)[ =](?!/tmp/)", command) and not app.image:
        question = "beat writes it, and the app's folder is read-only. Can the command name /tmp/celerybeat?"
        app.account.declare("setting", f"schedule file of {name}", source).ask(question, Risk.FAILURE)
    if entry.state == "used" and re.search(r"celery .* (-B|--beat)\b", command):
        question = "each app server would run the schedule. Can -B go, with beat as a job?"
        app.account.declare("process", f"beat of {name}", source).ask(question, Risk.FAILURE)
    return entry


def add_web_command(app: FoundApp, name: str, command: str, source: str) -> None:
    entry = app.account.declare("process", name, source)
    entry.command = command
    if not app.image and not command:
        entry.use("apps.web")
    elif not app.image:
        entry.use(next(key for key in ("wsgi", "asgi", "command") if key in app.keys))
        if re.search(r"&&|;|\.sh\b", command):
            entry.ask(f"the site starts the app itself, and not with `{command}`. Does the app need its other steps?")
    elif DESTRUCTIVE.search(command.lower()):
        _ask_destructive(entry, "command", command, lambda: app.put(entry, "command", command))
    elif DEVELOPMENT.search(command) or INTERACTIVE.search(command):
        entry.ask(f"`{command}` is for development, so the image's CMD runs. Is that the server?", Risk.FAILURE)
    else:
        app.put(entry, "command", command)
        ask_about_migration(app, name, command, source)


def ask_about_migration(app: FoundApp, name: str, script: str, source: str) -> None:
    """Ask about a migration in `script`, which starts the web server."""
    if MIGRATION.search(script) or re.search(r" --(install|upgrade)\b.*&&", script):
        question = "each worker would migrate when it starts. Can that step move to migrate?"
        app.account.declare("build step", f"migration of {name}", source).ask(question, Risk.FAILURE)


def _ask_destructive(entry: Entry, key: str, command: str, use: Callable[[], None]) -> None:
    when = "at each deploy" if key == "migrate" else "again and again"
    entry.ask(f"`{command}` may change or delete data. Run it in production {when}, as {key}?", Risk.DESTRUCTIVE, use)


def _put(app: FoundApp, entry: Entry, key: str, command: str) -> None:
    """Put a declared command into the spec.

    It replaces the command that the source suggested, since it has the queues and options.
    """
    for kind, table in (("processes", app.processes), ("jobs", app.jobs)):
        for name, other in tuple(table.items()):
            if other == command:
                entry.use(f"{kind}.{name}")
                return
            if _worker(other) == _worker(command) != "":
                sources = {declared.source for declared in app.account.used_for(f"{kind}.{name}")}
                if not sources:
                    del table[name]
                elif entry.source not in sources:
                    entry.ask(f"{kind}.{name} looks like the same worker. Should `{command}` replace it, or run too?")
                    return
    if key == "migrate" and not app.account.used_for(key) and MIGRATION.search(command):
        app.keys.pop(key, None)
    if (
        key.startswith("jobs.")
        and re.match(r"celery |(ba)?sh -c .*\bcelery .*(-s|--schedule)[ =]", command)
        and not app.image
    ):
        # It exits cleanly each hour, and writes its state where the app may write.
        state = "" if re.search(r" (-s|--schedule)[ =]", command) else " --schedule /tmp/celerybeat"
        command = f"timeout --preserve-status 3600 {command}{state}"
    app.put(entry, key, command)


def _worker(command: str) -> str:
    match = WORKER.search(command)
    return match[0].replace(" ", "") if match else ""
