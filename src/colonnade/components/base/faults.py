"""The faults that every server has, whatever its role: network, disk and clock."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.base import network_faults
from colonnade.model.fault import Fault
from colonnade.model.layout import Layout
from colonnade.model.scripts import shell_script
from colonnade.model.site import Server
from colonnade.model.step_programs import step_command
from colonnade.onhost.lib.transient_units import unit_prefix
from colonnade.onhost.steps.fault_actions import fill_disks, jump_clock, restore_clock

FILL = "colonnade-drill-fill.service"
RUN_FILLER = unit_prefix(FILL, "--description=takes all free disk space")
OWN_DISK = shell_script("components/base", "has-own-disk")
MAY_SET_CLOCK = shell_script("components/base", "may-set-clock")


def faults(layout: Layout, server: Server) -> Iterable[Fault]:
    """Yields the faults of the server's network, disk and clock."""
    yield from network_faults.faults(layout, server)
    yield Fault(
        "base",
        "fill-disk",
        server.name,
        "the file systems under /var/lib are full",
        inject=f"{RUN_FILLER} {step_command(fill_disks)}",
        undo=f"! systemctl is-active --quiet {FILL} || systemctl stop {FILL}",
        needs=OWN_DISK,
    )
    yield Fault(
        "base",
        "jump-clock",
        server.name,
        "the clock is an hour ahead, and is not corrected",
        inject=f"systemctl stop chrony.service; {step_command(jump_clock)}",
        undo=f"{step_command(restore_clock)} && systemctl start --no-block chrony.service",
        needs=MAY_SET_CLOCK,
    )
