"""The trial's server as a machine of this computer. It is a lab of its own, beside the site's."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace

from colonnade import lab
from colonnade.errors import UserError
from colonnade.lab import network
from colonnade.lab.requirements import require_fit_computer
from colonnade.lab.sudo import obtain_root
from colonnade.model.resources import Package
from colonnade.model.site import Server
from colonnade.operations.operator import Operator
from colonnade.spec import Loaded
from colonnade.spec.lab_network import lab_network
from colonnade.spec.lab_site import LAB_MEMORY
from colonnade.trial.server import Target
from colonnade.trial.site import NAME, ROLES, state_of, trial_design, without_programs


def lab_name(spec: Loaded) -> str:
    """Returns a name that no site's lab can have."""
    return f"{spec.site.name}.try"


def machine_target(spec: Loaded) -> Target:
    state, address = state_of(spec), lab_network(lab_name(spec)).server(0)
    access = replace(spec.site.access, key=state / "id_ed25519", known_hosts=state / "known_hosts", via=())
    return Target(Server(NAME, address, ROLES, memory=LAB_MEMORY), access)


def running_machine(spec: Loaded) -> Target:
    """Returns the machine of a trial that runs. Without its bridge, its address would be somebody else's."""
    if not network.exists(lab_network(lab_name(spec)).bridge):
        raise UserError("try", "no trial runs in this folder", "start colonnade try in another terminal")
    return machine_target(spec)


@contextmanager
def throwaway_machine(spec: Loaded, operator: Operator, *, keep: bool) -> Iterator[Target]:
    """Starts the machine, and deletes it at the end unless it is to be kept."""
    try:
        obtain_root(operator.log)
        require_fit_computer()
    except UserError as error:
        # On a line of its own, so that the hint can be pasted.
        detail = [*error.detail.splitlines(), "or use an empty Debian 13 server: colonnade try --on HOST"]
        raise UserError("try", error.problem, error.hint, detail="\n".join(detail)) from None
    target, own = machine_target(spec), lab_network(lab_name(spec))
    design = trial_design(without_programs(target.session(spec, operator)).known_design())
    packages = tuple(sorted({package.name for _, package in design.servers[NAME].all(Package)}))
    machines = ((NAME, target.server.address),)
    lab_spec = lab.LabSpec(lab_name(spec), own.bridge, own.gateway, machines, packages, state_of(spec))
    # A machine of another folder is not ours to delete.
    lab.require_own(lab_spec)
    try:
        lab.up(lab_spec, operator.log)
        yield target
    finally:
        if not keep:
            lab.down(lab_spec)
