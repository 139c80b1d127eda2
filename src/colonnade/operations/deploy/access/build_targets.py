"""Lists the Python versions and processors of the app servers, for which a release has to be built."""

from __future__ import annotations

import platform

from colonnade.apply.facts import known_facts
from colonnade.build.wheels import DEBIAN_13, Target
from colonnade.model.site import Role
from colonnade.spec import Loaded


def build_targets(loaded: Loaded) -> tuple[Target, ...]:
    """Returns each Python and processor that app servers have, also those of a partner, which runs the same release.

    A server that was never measured counts as Debian 13 on x86_64; a lab has this computer's processor.
    """
    targets = (_measured(loaded) or {_assumed(loaded)}) | (_measured(loaded.partner) if loaded.partner else set())
    return tuple(sorted(targets, key=lambda target: (target.python, target.machine)))


def _measured(loaded: Loaded) -> set[Target]:
    measured = known_facts(loaded.state, {})
    facts = [measured[server.name] for server in loaded.site.with_role(Role.APP) if server.name in measured]
    return {Target(server.python, server.machine) for server in facts}


def _assumed(loaded: Loaded) -> Target:
    return Target(DEBIAN_13.python, platform.machine() if loaded.is_lab else DEBIAN_13.machine)
