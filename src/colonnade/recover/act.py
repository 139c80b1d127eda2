"""Carries out one step of a recovery. Each may be repeated."""

from __future__ import annotations

import json
import shlex
from collections.abc import Collection
from dataclasses import dataclass

from colonnade.components.etcd import api as etcd
from colonnade.components.patroni.api import COMMIT_ALONE, CONFIG, LINK, WATCH, start_command
from colonnade.components.valkey.api import WITHOUT_MAJORITY
from colonnade.model.layout import Layout
from colonnade.model.recovery import LOST
from colonnade.model.scripts import shell_script
from colonnade.model.site import Role
from colonnade.recover.decide import Action, Step
from colonnade.recover.read import KV
from colonnade.recover.state import State
from colonnade.remote.fleet import Fleet

PATRONICTL = f"patronictl -c {CONFIG}"


@dataclass(frozen=True)
class Repair:
    layout: Layout
    fleet: Fleet
    lost: Collection[str]

    async def carry_out(self, step: Step, state: State) -> None:
        match step.action:
            case Action.START_ETCD:
                await self._run(step.servers, "systemctl start --no-block etcd", step)
            case Action.NEW_ETCD:
                await self._new_etcd(step, state)
            case Action.START_PATRONI:
                await self._run(step.servers, start_command(self.layout), step)
            case Action.RESUME:
                await self._run(step.servers, f"{PATRONICTL} resume", step)
            case Action.PROMOTE:
                # Patroni promotes the member that this key names, unless that is drained.
                key = shlex.quote(json.dumps({"member": step.servers[0]}))
                await self._run(step.servers, f"rm -f {LINK} && {WATCH} && {{ {KV} put failover {key}; }}", step)
            case Action.WITHOUT_REPLICA:
                await self._run(step.servers, f"{PATRONICTL} edit-config --force --quiet {COMMIT_ALONE}", step)
            case Action.WITHOUT_MAJORITY:
                await self._without_majority(step)

    async def _new_etcd(self, step: Step, state: State) -> None:
        chosen = self.layout.site.by_name[step.servers[0]]
        others = [voter.name for voter in state.voters if voter.name != chosen.name]
        # If etcd has lost Patroni's keys, a blank server could be the first to start a database.
        blank = [member.name for member in state.members if not member.has_data]
        await self._run(blank, "systemctl stop 'patroni.*'", step)
        await self._run(others, "systemctl stop 'etcd.servic[e]'", step)
        member = f"{chosen.name}={etcd.peer_url(chosen)}"
        await self._run(step.servers, shell_script("recover", "new-etcd-cluster", MEMBER=member), step)
        await self._run(others, f"[ ! -e {etcd.JOIN} ] || systemctl start --no-block etcd", step)

    async def _without_majority(self, step: Step) -> None:
        # One after the other: the first Sentinel promotes a replica for all.
        for name in step.servers:
            command = f"echo {' '.join(sorted(self.lost))} >{LOST} && sync {LOST}"
            if self.layout.site.by_name[name].has(Role.CACHE):
                command += f" && {WITHOUT_MAJORITY} || {{ rm {LOST}; false; }}"
            await self._run((name,), command, step)

    async def _run(self, names: Collection[str], command: str, step: Step) -> None:
        await self.fleet.require(command, f"could not {step.plan}", names)
