"""Background processes: the workers of the task queues that a project's source uses."""

from __future__ import annotations

import ast
from collections.abc import Iterable

from colonnade.init import questions
from colonnade.init.found_app import FoundApp
from colonnade.init.sources import Module, name_of, text_of, texts_in

SCHEDULES = ("beat_schedule", "CELERY_BEAT_SCHEDULE", "CELERYBEAT_SCHEDULE")
FAILS_ONCE = "after a failover, each idle connection fails one request"
BY_MANAGE = {
    "django_rq": "rqworker {queues} --with-scheduler",
    "django_dramatiq": "rundramatiq",
    "django_q": "qcluster",
    "huey": "run_huey",
    "procrastinate": "procrastinate worker",
    "background_task": "process_tasks",
}
"""Django's apps that bring a command for their worker."""


def add_workers(app: FoundApp, modules: tuple[Module, ...], installed: Iterable[str] = ()) -> None:
    """Adds the processes of task queues. `installed` are Django's INSTALLED_APPS."""
    names = {name.partition(".")[0] for name in installed}
    if app.framework == "Django":
        names |= _imports(modules) & {"django_rq"}
    _celery(app, modules, "django_celery_beat" in names)
    for name, command in BY_MANAGE.items():
        if name in names:
            key = "queue" if "queue" not in app.processes else name
            app.processes[key] = f"python manage.py {command.format(queues=_queues(modules))}"
    if not names & set(BY_MANAGE):
        _without_django(app, modules)
        _add_instances(app, modules)
    _note_libraries(app, modules)


def _add_instances(app: FoundApp, modules: tuple[Module, ...]) -> None:
    """Adds the workers of Huey and Procrastinate, whose commands name an object of the project."""
    for module in modules:
        for name, value in module.values.items():
            kind = name_of(value.func).rpartition(".")[2] if isinstance(value, ast.Call) else ""
            if "Redis" in kind and kind.endswith("Huey"):
                # Only a module that has the tasks registers them.
                with_tasks = (other for other in modules if _has_tasks(other, name))
                place = f"{next(with_tasks, module).name}.{name}"
                app.processes.setdefault("huey", f"python -m huey.bin.huey_consumer {place}")
            elif kind == "App" and "procrastinate" in _imports([module]):
                app.processes.setdefault("procrastinate", f"procrastinate --app={module.name}.{name} worker")


def _has_tasks(module: Module, queue: str) -> bool:
    return any(name_of(call.func) in (f"{queue}.task", f"{queue}.periodic_task") for call in module.calls)


def _note_libraries(app: FoundApp, modules: tuple[Module, ...]) -> None:
    """Names the settings that libraries need on several servers, which only the project's source can give them."""
    calls = {name_of(call.func).rpartition(".")[2] for module in modules for call in module.calls}
    keywords = {keyword.arg for module in modules for call in module.calls for keyword in call.keywords}
    has_ping = "pool_pre_ping" in keywords or any("pool_pre_ping" in module.texts for module in modules)
    if not has_ping and "SQLAlchemy" in calls:
        app.remarks.append(f'{FAILS_ONCE}: set SQLALCHEMY_ENGINE_OPTIONS = {{"pool_pre_ping": True}}')
    elif not has_ping and calls & {"create_engine", "create_async_engine"}:
        app.remarks.append(f"{FAILS_ONCE}: give SQLAlchemy's engine pool_pre_ping=True")
    for name in sorted(calls & {"BackgroundScheduler", "AsyncIOScheduler", "APScheduler"}):
        app.remarks.append(f"each worker that starts {name} repeats its tasks: start it in a process with once = true")


def _queues(modules: Iterable[Module]) -> str:
    """Returns the queues of django-rq, whose worker takes only the queues that are named."""
    tables = (module.values.get("RQ_QUEUES") for module in modules)
    names = (text_of(key) for table in tables if isinstance(table, ast.Dict) for key in table.keys)
    return " ".join(dict.fromkeys(filter(None, names))) or "default"


def _celery(app: FoundApp, modules: tuple[Module, ...], scheduled: bool) -> None:
    """Adds Celery's worker, and beat if there is a schedule. Asks if Celery is imported but its app is not found."""
    apps = [
        (module, name)
        for module in modules
        for name, value in module.values.items()
        if isinstance(value, ast.Call) and _is_celery(value.func)
    ]
    if not apps:
        if any("celery" in imported for imported in _imports(modules)):
            question = questions.not_started("processes.queue", "celery -A MODULE worker")
            app.account.declare("process", "Celery", app.framework).ask(question)
        return
    module, name = apps[0]
    place = module.name if name in ("app", "celery") else f"{module.name}:{name}"
    app.processes["queue"] = f"celery -A {place} worker --loglevel info"

    if scheduled or any(_has_schedule(module) for module in modules):
        app.processes["beat"] = f"celery -A {place} beat --loglevel info"


def _is_celery(function: ast.expr) -> bool:
    """Returns whether the call is `Celery(…)`, also with a type: `Celery[Task](…)`."""
    named = function.value if isinstance(function, ast.Subscript) else function
    return name_of(named).rpartition(".")[2] == "Celery"


def _has_schedule(module: Module) -> bool:
    if any(name_of(call.func).endswith(".add_periodic_task") for call in module.calls):
        return True
    assigned = (node for node in module.nodes if isinstance(node, ast.Name | ast.Attribute))
    return any(name_of(node).rpartition(".")[2] in SCHEDULES for node in assigned if isinstance(node.ctx, ast.Store))


def _without_django(app: FoundApp, modules: tuple[Module, ...]) -> None:
    """Adds a worker process for Dramatiq or RQ, if the modules use one of them."""
    actors = [m.name for m in modules if any(_decorated(node, "actor") for node in m.nodes)]
    if actors:
        app.processes["queue"] = f"dramatiq {' '.join(actors)}"
    elif "rq" in _imports(modules):
        queue_calls = (
            call for m in modules for call in m.calls if name_of(call.func) in ("Queue", "rq.Queue") and call.args
        )
        queues = (text_of(call.args[0]) for call in queue_calls)
        app.processes["queue"] = " ".join(("rq worker", *dict.fromkeys(filter(None, queues)), "--with-scheduler"))
        app.env["RQ_REDIS_URL"] = "${REDIS_URL}"


def _decorated(node: ast.AST, name: str) -> bool:
    decorators = node.decorator_list if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef) else []
    functions = (decorator.func if isinstance(decorator, ast.Call) else decorator for decorator in decorators)
    return any(name_of(function) in (name, f"dramatiq.{name}") for function in functions)


def _imports(modules: Iterable[Module]) -> frozenset[str]:
    """Returns the top-level packages that the project imports."""
    nodes = [node for module in modules for node in module.nodes]
    plain = {alias.name.partition(".")[0] for node in nodes if isinstance(node, ast.Import) for alias in node.names}
    named = {
        str(node.module).partition(".")[0] for node in nodes if isinstance(node, ast.ImportFrom) and not node.level
    }
    return frozenset(plain | named)


def installed_apps(values: Iterable[ast.expr]) -> tuple[str, ...]:
    """Returns the strings of the lists that make up INSTALLED_APPS."""
    return tuple(text for value in values for text in texts_in(value))
