"""The facts in an app's effective settings. No page shows that its mail goes to the console."""

from __future__ import annotations

import secrets
import shlex

from colonnade.model.app import App
from colonnade.model.layout import Layout
from colonnade.model.site import Site
from colonnade.onhost.steps.trace_unit import write_variables
from colonnade.operations.deploy.run_command import Invocation
from colonnade.operations.effective_settings import PYTHON, is_django, problems, read_effective
from colonnade.remote.agent import ask
from colonnade.remote.connection import Remote
from colonnade.trial.facts.fact import Fact
from colonnade.trial.units import by_hand


async def settings_facts(remote: Remote, layout: Layout, app: App, site: Site) -> list[Fact]:
    """Imports the app in the release of this round. `site` is the spec's, whose firewall counts."""
    target = app.wsgi or app.asgi or ""
    if not (target or is_django(app)):
        return []
    unit = by_hand(layout, app, f"settings-{secrets.token_hex(4)}", shlex.join((*PYTHON, target)))
    await ask(remote, write_variables, unit["variables_path"], unit["variables"])
    effective = await read_effective(
        remote, unit["name"], Invocation(tuple(unit["command"]), tuple(unit["properties"]))
    )
    if effective is None:
        return [Fact("settings", "import", "the app's settings are unchecked: it cannot be imported outside a worker")]
    return [Fact("settings", text, text, fix) for text, fix in problems(site, effective)]
