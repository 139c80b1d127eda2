"""Heroku's app.json, fly.toml and Kamal's deploy.yml."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

from colonnade.init import questions
from colonnade.init.cron import calendar_of
from colonnade.init.dockerfile import add_health_check, add_ports
from colonnade.init.documents import as_command, as_list, as_table, as_text, read_document
from colonnade.init.environment import add_variables
from colonnade.init.found_app import FoundApp
from colonnade.init.interpolation import Unresolved
from colonnade.init.process_options import Declared
from colonnade.init.processes import MIGRATION, add_process, add_web_command
from colonnade.init.questions import Risk
from colonnade.init.services import add_service
from colonnade.init.variables import Variable
from colonnade.init.volumes import add_volumes

NO_EFFECT = {
    **dict.fromkeys(("name", "description", "keywords", "repository", "website", "logo"), "it describes the app"),
    **dict.fromkeys(("app", "service", "image", "success_url", "aliases"), "it is a name on that platform"),
    **dict.fromkeys(("stack", "formation", "primary_region", "vm", "ssh", "hosts"), "the spec names the servers"),
    **dict.fromkeys(("auto_stop_machines", "auto_start_machines", "min_machines_running"), "workers always run"),
    **dict.fromkeys(("force_https", "ssl", "host", "handlers", "ports", "protocol"), "load balancers serve the domain"),
    **dict.fromkeys(("registry", "arch", "strategy", "processes"), "colonnade builds and deploys the app"),
    **dict.fromkeys(("kill_signal", "kill_timeout"), "it counts only for processes"),
    "environments": "it is for review apps and tests",
}


def read_app_json(app: FoundApp, root: Path, source: str) -> None:
    document = read_document(root / source)
    for addon in as_list(document.pop("addons", None)):
        plan = as_text(as_table(addon).get("plan", addon))
        if re.match(r"(advanced-)?scheduler|crontogo", plan):
            app.account.declare("service", plan, source).ask(questions.not_scheduled("COMMAND"))
        else:
            add_service(app, plan, plan, source)
    for number, task in enumerate(as_list(document.pop("cron", None)), 1):
        _add_cron(app, f"cron_{number}", as_table(task), source)
    variables = []
    for name, stated in as_table(document.pop("env", None)).items():
        table = as_table(stated) if isinstance(stated, dict) else {"value": stated}
        value = as_text(table["value"]) if "value" in table else None
        variables.append(Variable(name, source, value, value is not None or table.get("required") is not False))
    add_variables(app, root, variables)
    for name, script in as_table(document.pop("scripts", None)).items():
        command = as_command(as_table(script).get("command") or as_table(script).get("predeploy", script))
        # Heroku runs postdeploy once, when it creates the app.
        is_migration = name in ("postdeploy", "dokku") and MIGRATION.search(command)
        if is_migration:
            add_process(app, name, command, source)
        else:
            app.account.declare("process", name, source).leave_out(f"Heroku does not run `{command}` at a deploy")
            if name == "postdeploy":
                app.remarks.append(f"if an empty database needs `{command}`, add it to migrate for the first deploy")
    app.account.declare_keys(document, source, NO_EFFECT)


def _add_cron(app: FoundApp, name: str, task: dict[str, Any], source: str) -> None:
    """Adds one of Dokku's scheduled tasks as a job."""
    entry = app.account.declare("process", name, source)
    command, at = as_command(task.get("command")), calendar_of(as_text(task.get("schedule")))
    if task.get("maintenance"):
        entry.leave_out("it is switched off")
    elif command and at:
        app.put(entry, f"jobs.{name}", command)
        app.options[f"jobs.{name}"]["at"] = at
    else:
        entry.ask(questions.not_scheduled(command or "COMMAND"))


def read_fly(app: FoundApp, root: Path, source: str) -> None:
    document = read_document(root / source)
    _add_build(app, as_table(document.pop("build", None)), source, "build.")
    services = [as_table(s) for key in ("http_service", "services") for s in as_list(document.pop(key, None))]
    serving = [name for service in services for name in as_list(service.get("processes"))] or ["app", "web"]
    for service in services:
        add_ports(app, list(map(as_text, as_list(service.pop("internal_port", None)))), source)
        for check in (*as_list(service.pop("checks", None)), *as_list(service.pop("http_checks", None))):
            add_health_check(app, as_text(as_table(check).get("path")), source)
        app.account.declare_keys(service, source, NO_EFFECT, "service.")
    for check in as_table(document.pop("checks", None)).values():
        add_health_check(app, as_text(as_table(check).get("path")), source)
    stop = Declared(stop_signal=as_text(document.get("kill_signal")), stop_time=as_text(document.get("kill_timeout")))
    for name, command in as_table(document.pop("processes", None)).items():
        if name in serving:
            add_web_command(app, name, as_command(command), source)
        else:
            add_process(app, name, as_command(command), source, declared=stop)
    deploy = as_table(document.pop("deploy", None))
    if command := deploy.pop("release_command", None):
        add_process(app, "release", as_command(command), source)
    app.account.declare_keys(deploy, source, NO_EFFECT, "deploy.")
    mounts = as_list(document.pop("mounts", None))
    add_volumes(app, (as_text(as_table(mount).get("destination")) for mount in mounts), source)
    add_variables(app, root, _variables(document.pop("env", None), source))
    app.account.declare_keys(document, source, NO_EFFECT)
    app.remarks.append("Fly keeps secrets outside of the project: add those of `fly secrets list` to secrets")


def read_kamal(app: FoundApp, root: Path, source: str) -> None:
    document = read_document(root / source)
    _add_build(app, as_table(document.pop("builder", None)), source, "builder.")
    for name, accessory in as_table(document.pop("accessories", None)).items():
        add_service(app, name, as_text(as_table(accessory).get("image")), source)
        app.hosts[f"{document.get('service')}-{name}"] = app.hosts[name]
    primary = document.pop("primary_role", "web")
    for name, stated in as_table(document.pop("servers", None)).items():
        role = as_table(stated)
        command = as_command(role.pop("cmd", None))
        if name != primary:
            add_process(app, name, command, source)
        elif command:
            add_web_command(app, name, command, source)
        app.account.declare_keys(role, source, NO_EFFECT, f"servers.{name}.")
    proxy = as_table(document.pop("proxy", None))
    add_ports(app, list(map(as_text, as_list(proxy.pop("app_port", None)))), source)
    add_health_check(app, as_text(as_table(proxy.pop("healthcheck", None)).get("path")), source)
    app.account.declare_keys(proxy, source, NO_EFFECT, "proxy.")
    add_volumes(app, map(as_text, as_list(document.pop("volumes", None))), source)
    _add_kamal_variables(app, root, as_table(document.pop("env", None)), source)
    app.account.declare_keys(document, source, NO_EFFECT)


def _add_kamal_variables(app: FoundApp, root: Path, env: dict[str, Any], source: str) -> None:
    names = (as_text(name).partition(":")[0] for name in as_list(env.pop("secret", None)))
    secrets = [Variable(name, source, is_confidential=True) for name in names]
    app.account.declare_keys(["tags"] if env.pop("tags", None) else [], source, {}, "env.")
    add_variables(app, root, [*_variables(env.get("clear", env), source), *secrets])


def _variables(table: Any, source: str) -> list[Variable]:
    """Return the variables of a table. Values that Kamal computes in `<%= … %>` are unresolved."""
    values = {name: as_text(value) for name, value in as_table(table).items()}
    return [Variable(name, source, Unresolved(value) if "<%" in value else value) for name, value in values.items()]


def _add_build(app: FoundApp, build: dict[str, Any], source: str, prefix: str) -> None:
    for stated, key in (("dockerfile", "dockerfile"), ("target", "target"), ("build-target", "target")):
        if stated in build and app.image:
            app.put(app.account.declare("build step", stated, source), key, as_text(build.pop(stated)))
    for variable in _variables(build.pop("args", None) if app.image else None, source):
        entry = app.account.declare("build step", f"ARG {variable.name}", source)
        if isinstance(variable.value, Unresolved):
            entry.ask(questions.invalid(f"build_args.{variable.name}", "its value is computed", Risk.FAILURE))
        else:
            app.put(entry, f"build_args.{variable.name}", variable.value or "")
    app.account.declare_keys(build, source, {"arch": NO_EFFECT["arch"]}, prefix)
