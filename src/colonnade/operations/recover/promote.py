"""Makes a survivor the primary, with all commits that are left. Patroni is held from the first change to the last."""

from __future__ import annotations

import json
from collections.abc import Collection
from dataclasses import dataclass

from colonnade.components.etcd import api as etcd
from colonnade.components.patroni import api as patroni
from colonnade.components.pgbackrest.api import STANZA
from colonnade.components.shared.postgres.paths import AS_POSTGRES
from colonnade.errors import UserError
from colonnade.model.layout import Layout
from colonnade.model.postgres import Postgres
from colonnade.model.progress import Log, server_lines
from colonnade.model.recovery import UNFINISHED_RECOVERY
from colonnade.model.scripts import durable_write, shell_script
from colonnade.model.site import Server
from colonnade.model.step_programs import step_program
from colonnade.onhost.lib.wal import format_position
from colonnade.onhost.steps.new_etcd import NewCluster, make_new_cluster
from colonnade.onhost.steps.replay_wal import Replay, replay_wal
from colonnade.operations.recover.promotion import Promotion
from colonnade.operations.recover.state import State
from colonnade.operations.recover.survey import WITHOUT_ARCHIVE, fetch_script
from colonnade.operations.sequences.stopped_database import advance_counters
from colonnade.operations.sequences.targets import Former
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from colonnade.remote.waiting import Wait, waiting_for

WORK = "/var/lib/postgresql/recover"
UNIT = "colonnade-recover"
JOURNAL = f"journalctl --quiet -I -u {UNIT} -o cat --no-pager"
# Seconds without a line in the journal. A checkpoint after a long replay logs nothing.
SILENCE = 900.0


def hold_script(postgres: Postgres) -> str:
    """Returns the script that stops Patroni and PostgreSQL, and keeps Patroni from starting until it is released."""
    write = durable_write(UNFINISHED_RECOVERY, f"printf '%s\\n' '[Unit]' 'AssertPathExists=!{UNFINISHED_RECOVERY}'")
    paths = {"UNIT": UNIT, "DATA": postgres.data, "BIN": postgres.bin}
    return shell_script("operations/recover", "hold-patroni", **paths, WRITE_HOLD=write, AS_POSTGRES=AS_POSTGRES)


def release_script(postgres: Postgres) -> str:
    """Returns the script that releases the hold on Patroni."""
    return shell_script(
        "operations/recover", "release-patroni", HOLD=UNFINISHED_RECOVERY, UNIT=UNIT, DATA=postgres.data, WORK=WORK
    )


def replay_of(postgres: Postgres, promotion: Promotion) -> Replay:
    """Returns the arguments of the step `replay_wal` for the promotion."""
    end, backup = promotion.end, promotion.backup
    return {
        "data": postgres.data,
        "programs": postgres.bin,
        "work": WORK,
        "timeline": end.timeline,
        "new_timeline": promotion.new_timeline,
        "archived_timelines": sorted(promotion.archive.timelines),
        "commit": end.commit.position if end.commit else 0,
        "target": format_position(end.position) if promotion.route else "",
        "fetch": fetch_script(promotion.archive.repositories if promotion.route else ()),
        "backup": [f"--stanza={STANZA}", f"--repo={backup.repository}", f"--set={backup.label}"] if backup else [],
    }


def keys_script(site: str, candidate: Server, system_id: str, config: str) -> str:
    """Returns the script that writes Patroni's keys into etcd for the candidate."""
    return shell_script(
        "operations/recover",
        "write-keys",
        ASK=etcd.ASK,
        PREFIX=f"/service/{site}",
        CANDIDATE=json.dumps({candidate.name: f"{patroni.rest_url(candidate)}/patroni"}),
        SYSTEM_ID=system_id,
        CONFIG=config,
    )


def new_cluster_of(server: Server, write_keys: str) -> NewCluster:
    """Returns the arguments for a new etcd cluster whose only member is the server."""
    return {
        "data": etcd.DATA,
        "environment": etcd.ENVIRONMENT,
        "ask": etcd.ASK,
        "member": f"{server.name}={etcd.peer_url(server)}",
        "write_keys": write_keys,
    }


@dataclass(frozen=True)
class Takeover:
    layout: Layout
    fleet: Fleet
    state: State
    lost: Collection[str]
    log: Log

    @property
    def _members(self) -> list[str]:
        return [member.name for member in self.state.members if member.is_configured]

    async def hold_patroni(self) -> None:
        await self.fleet.require(hold_script(self.layout.postgres), "Patroni does not stop", self._members)

    async def replay(self, promotion: Promotion) -> None:
        name = promotion.survivor.name
        hint = f"run the command again; {WITHOUT_ARCHIVE}; to give up the data of {name}, add --lost {name}"
        program = step_program(replay_wal, replay_of(self.layout.postgres, promotion))
        with waiting_for(server_lines(self.log), name, "the replay of its last commits"):
            await run_in_unit(self.fleet.remotes[name], "postgres", program, "the replay has failed", hint)
        self.log(f"{name} has replayed all WAL that is left, and begins timeline {promotion.new_timeline}")

    async def write_keys(self, promotion: Promotion) -> None:
        """Replaces Patroni's keys in an etcd that has its quorum."""
        voter = next(voter.name for voter in self.state.voters if voter.has_quorum)
        await self.fleet.require(await self._keys_script(promotion), "etcd does not take Patroni's keys", [voter])

    async def new_etcd(self, name: str, promotion: Promotion) -> None:
        """Makes this server the only member of etcd. Patroni's old keys are gone before it answers anyone."""
        cluster = new_cluster_of(self.layout.site.by_name[name], await self._keys_script(promotion))
        program = step_program(make_new_cluster, cluster)
        voters = [voter.name for voter in self.state.voters]
        problem = "etcd does not start as a cluster of one member"
        start = f"[ ! -e {etcd.JOIN} ] || systemctl start --no-block etcd"
        with waiting_for(server_lines(self.log), name, "etcd to start with one member"):
            await self.fleet.require("systemctl stop 'etcd.servic[e]'", "etcd does not stop", voters)
            await run_in_unit(self.fleet.remotes[name], "etcd", program, problem, "run the command again")
            await self.fleet.require(start, "etcd does not start", voters)

    async def start_patroni(self, promotion: Promotion) -> None:
        """Undrains the survivor, releases the hold on Patroni, and starts it on the servers that are not lost."""
        # Patroni does not promote a server that is drained.
        await self.fleet.require(f"rm -f {patroni.LINK}", "cannot be undrained", [promotion.survivor.name])
        await self.fleet.require(release_script(self.layout.postgres), "Patroni stays held", self._members)
        names = [name for name in self._members if name not in self.lost]
        await self.fleet.require(patroni.start_command(self.layout), "Patroni does not start", names)

    async def skip_lost_numbers(self, promotion: Promotion) -> None:
        """Advances the sequences and the counters of uploads past what the lost commits may have used."""
        await advance_counters(self.layout, self.fleet.remotes[promotion.survivor.name], {}, Former.PARTIAL, self.log)

    async def _keys_script(self, promotion: Promotion) -> str:
        """Returns the script that writes Patroni's keys.

        The configuration is that of the survivor's last apply. The copy in etcd may be older, or paused.
        """
        server = self.layout.site.by_name[promotion.survivor.name]
        path = f"{patroni.ROOT}/dynamic.json"
        config = await self.fleet.remotes[server.name].require(f"cat {path}", f"{path} cannot be read")
        return keys_script(self.layout.site.name, server, promotion.survivor.system_id, config.decode())


async def run_in_unit(remote: Remote, account: str, program: bytes, problem: str, hint: str) -> None:
    """Runs a `step_program` to its end. Raises UserError if it fails or falls silent."""
    name = remote.server.name
    start = shell_script("operations/recover", "start-unit", UNIT=UNIT, ACCOUNT=account)
    await remote.require(start, problem, stdin=program)
    wait = Wait(SILENCE, 0.5)
    while True:
        answer = await remote.require(f"systemctl show -P SubState {UNIT}; {JOURNAL} -n 1 || true", problem)
        state, _, line = answer.decode(errors="replace").strip().partition("\n")
        if state == "exited":
            await remote.require(f"systemctl stop {UNIT}", problem)
            return
        if state in ("failed", "dead") or not await wait.pause({name: line}):
            detail = (await remote.run(f"{JOURNAL} -n 15; systemctl stop {UNIT}; systemctl reset-failed {UNIT}")).text
            raise UserError(name, problem, hint, detail=detail)
