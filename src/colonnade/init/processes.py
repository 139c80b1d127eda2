"""Commands that a project declares: the web server, the migration, processes, and those that must not run."""

from __future__ import annotations

import re
from posixpath import normpath
from typing import Literal

from colonnade.init import questions
from colonnade.init.account import Entry
from colonnade.init.foreign_values import LOSES_TASKS, REMAP_SIGTERM, REMAPS_SIGTERM
from colonnade.init.found_app import FoundApp
from colonnade.init.process_options import NOTHING, Declared, add_options
from colonnade.init.schedulers import is_one_pass
from colonnade.init.shell_steps import RUNNER, in_foreground
from colonnade.init.start_scripts import command_behind
from colonnade.spec.known_commands import BEAT, is_scheduler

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
WEB_SERVER = re.compile(r"\b(?:gunicorn|uvicorn|uwsgi|daphne|hypercorn|granian|nginx|runserver|flower|flask run)\b")
SERVER = re.compile(
    r"\b(rails s(erver)?|puma|gunicorn|uvicorn|phx\.server|(npm|pnpm|yarn)( run)? start|artisan serve)\b"
)
WORKER = re.compile(
    r"(?:celery|procrastinate)(?=.* worker)|rq ?worker|dramatiq|qcluster|(?<=run_)huey|huey(?=_consumer)|sidekiq"
    r"|(?<= )beat"
)
"""Matches the queue workers that init also derives from the source, so that no worker is added twice."""
IMAGE_PATH = re.compile(r"(?:^|[\s='\"])/(?!tmp/|dev/|bin/(?:ba)?sh\b)\w")
Runs = Literal["always", "once", "unknown"]


def add_process(
    app: FoundApp, name: str, command: str, source: str, runs: Runs = "always", declared: Declared = NOTHING
) -> Entry:
    """Accounts for a process. `runs` says how the project's own deployment runs it."""
    entry = app.account.declare("process", name, source)
    if not app.image and source in ("Procfile", "app.json"):
        command = in_app_folder(app, command)

    if not app.image and command.startswith("/"):
        command = command_behind(command, app.deployment.scripts) or re.sub(r"^/\S*env[\w.-]*/bin/", "", command)

    if REMAPS_SIGTERM.search(command):
        command = re.sub(r"^env (?!\w+=)", "", REMAPS_SIGTERM.sub("", command))
        app.account.declare("variable", REMAP_SIGTERM, source).leave_out(LOSES_TASKS)
    if not app.image:
        command = re.sub(rf"(?<![\w./-]){RUNNER}", "", command)
    if not app.image and re.match(r"(\w+=[\w./:-]* )+\w", command):
        # With an assignment in front, the shell would stay between the program and its signals.
        command = f"env {command}"

    words, key = _words(name, command), process_key(app, name, command)

    def use() -> None:
        _put(app, entry, key, command)
        if entry.state == "used" and entry.detail.startswith("processes."):
            add_options(app, entry.detail, declared)

    if declared.copies == "0" and key != "migrate":
        entry.leave_out(f"the project runs 0 copies of `{command}`")
        _drop_suggested(app, name, command)
    elif not command:
        entry.ask(not_started(key, ""))
    elif not app.image and WEB_SERVER.search(command):
        entry.leave_out("it serves HTTP, which the site's workers and web servers do")
    elif INTERACTIVE.search(command) or TESTS.search(name.lower()) or DEVELOPMENT.search(command):
        entry.leave_out(f"`{command}` is for development")
    elif key == "migrate" and (SERVER.search(command) or WORKER.search(command)):
        entry.ask(questions.not_started(key, ""))
    elif runs == "once" and key != "migrate":
        entry.leave_out(f"it runs once. If the site needs it: colonnade exec -- {command}")
    elif not app.image and IMAGE_PATH.search(command):
        entry.ask(not_started(key, ""))
    elif (
        DESTRUCTIVE.search(words)
        or TESTS.search(words)
        or (key != "migrate" and ONE_OFF.search(words))
        or (key == "migrate" and DESTRUCTIVE.search(_with_scripts(app, command).lower()))
    ):
        entry.ask(questions.destructive_command(key, command), use)
    elif key == "migrate" and (in_turn := in_foreground(command)) != command:
        entry.ask(questions.background_step(in_turn), lambda: _put(app, entry, key, in_turn))
    elif runs == "unknown" and key.startswith("processes."):
        entry.ask(not_started(key, command))
    else:
        use()
    return entry


def in_app_folder(app: FoundApp, command: str) -> str:
    """Returns a command for the project's folder as a command for the app's folder, where the site starts it."""
    if app.path == ".":
        return command
    folder = rf"(?:\./)?{re.escape(app.path)}"
    return re.sub(rf"^cd {folder}/? *(&&|;) *|(?<![^ ]){folder}/(?=\w)", "", command)


def _with_scripts(app: FoundApp, command: str) -> str:
    """Returns a command with the text of the scripts that it names."""
    paths = (normpath(f"{app.path}/{word}") for word in command.split())
    return "\n".join((command, *(app.deployment.scripts[path] for path in paths if path in app.deployment.scripts)))


def not_started(key: str, command: str) -> questions.Question:
    """Returns the question about a process that is left out. The line for a scheduler has `once`."""
    if key.startswith("processes.") and is_scheduler(key, command):
        return questions.scheduler_not_started(key, command)
    return questions.not_started(key, command)


def _words(name: str, command: str) -> str:
    """Returns a process's name and command without the names of queues, which say nothing about the command."""
    return re.sub(r"(?:-Q|-q|--queues?|--schedule)[ =]\S+", "", f"{name} {command}").lower()


def process_key(app: FoundApp, name: str, command: str) -> str:
    """Returns the key that runs a process: `migrate`, `processes.NAME` or `jobs.NAME`."""
    words = _words(name, command)
    if name == "release" or MIGRATION.search(words):
        return "migrate"
    short = re.sub(r"^[^a-z]+", "", re.sub(r"[^a-z0-9_]", "_", name.lower())) or "process"
    # Long names often differ only at their end.
    short = f"{short[:10]}_{short[-10:]}" if short[21:] and short[:21] in app.processes else short[:21]
    return f"{'jobs' if is_one_pass(command) else 'processes'}.{short}"


def add_web_command(app: FoundApp, name: str, command: str, source: str) -> None:
    """Records the web command in `app`. For an image, asks if it may delete data, and skips a development server."""
    entry = app.account.declare("process", name, source)

    if not app.image and not command:
        entry.use("apps.web")
    elif not app.image:
        app.web_commands.append((entry, command))
    elif DESTRUCTIVE.search(command.lower()):
        entry.ask(questions.destructive_command("command", command), lambda: app.put(entry, "command", command))
    elif DEVELOPMENT.search(command) or INTERACTIVE.search(command):
        entry.leave_out(f"`{command}` is for development, so the image's CMD runs")
    else:
        app.put(entry, "command", command)
        ask_about_migration(app, name, command, source)


def ask_about_migration(app: FoundApp, name: str, script: str, source: str) -> None:
    """Asks about a migration in `script`, which starts the web server."""
    if MIGRATION.search(script) or re.search(r" --(install|upgrade)\b.*&&", script):
        app.account.declare("build step", f"migration of {name}", source).ask(questions.MIGRATES_AT_START)


def _put(app: FoundApp, entry: Entry, key: str, command: str) -> None:
    """Puts a declared command into the spec.

    It replaces the command that the source suggested, since it has the queues and options.
    """
    if key != "migrate":
        _drop_suggested(app, entry.name, command)
    for kind, table in (("processes", app.processes), ("jobs", app.jobs)):
        for name, other in table.items():
            if other == command:
                entry.use(f"{kind}.{name}")
                return
            sources = {declared.source for declared in app.account.used_for(f"{kind}.{name}")}
            if _worker(name, other) == _worker(entry.name, command) != "" and entry.source not in sources:
                entry.leave_out(f"{kind}.{name} looks like the same worker as `{command}`")
                return
    if key == "migrate" and all(used.source == "the source" for used in app.account.used_for(key)):
        suggested = app.keys.pop(key, None)
        if suggested and not MIGRATION.search(_with_scripts(app, command)):
            app.remarks.append(f"`{command}` shows no migration, so migrate runs `{suggested}` first")
            command = f"{suggested} && {command}"
    app.put(entry, key, command)


def _drop_suggested(app: FoundApp, name: str, command: str) -> None:
    """Removes the process that the source suggested for the same work."""
    for other_name, other in tuple(app.processes.items()):
        if _worker(other_name, other) == _worker(name, command) != "":
            app.drop_suggested(other_name, f"{name} does the same work")


def _worker(name: str, command: str) -> str:
    """Returns a word for the library and the part of it that a process runs, or nothing."""
    if BEAT.search(command):
        return "beat"
    if match := WORKER.search(command):
        return match[0].replace(" ", "")
    # Behind a script, only a name shows it.
    return "beat" if re.search(r"(?<![a-z])(celery)?beat(?![a-z])", f"{name} {command}") else ""
