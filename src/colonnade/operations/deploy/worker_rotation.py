"""Which generation of an app server's workers gets requests while another one takes its place."""

from __future__ import annotations

from dataclasses import dataclass

from colonnade.model.drain import Drain
from colonnade.model.site import Server
from colonnade.operations.deploy.server_steps import AppServers


@dataclass(frozen=True)
class WorkerRotation:
    """Of one server, at every web server."""

    servers: AppServers
    server: Server
    enabled: bool
    """False where nothing serves yet: no other worker could take the requests."""

    async def in_rotation(self, generation: int, present: int) -> tuple[Drain, ...]:
        """Returns the generation's drains at the web servers where no operator has drained the server.

        At the others it drains the generation for good.

        What an operator did shows in the generation that is present.
        """
        if not self.enabled:
            return ()
        present_drains = await self.servers.without_operator_drains(self.servers.drains(self.server, present))
        places = {drain.run_on for drain in present_drains}
        drains = self.servers.drains(self.server, generation)
        await self.servers.drain([drain for drain in drains if drain.run_on not in places])
        return tuple(drain for drain in drains if drain.run_on in places)
