"""Asks the servers whether they can have the Debian packages that apps name."""

from __future__ import annotations

from collections.abc import Mapping

from colonnade.apply.app_packages import missing_app_packages, protected_packages
from colonnade.apply.preflight.packages import missing_on
from colonnade.components.nftables.api import UNIT, nat_of, tunnel_peers
from colonnade.errors import UserError
from colonnade.model.actual import Actual
from colonnade.model.design import Design
from colonnade.model.progress import Log, server_lines, silent
from colonnade.model.site import Site
from colonnade.onhost.steps.app_packages import check_app_packages
from colonnade.remote.agent import StepFailed, ask
from colonnade.remote.connection import Remote
from colonnade.remote.fleet import Fleet
from colonnade.remote.waiting import waiting_for


async def require_app_packages(design: Design, fleet: Fleet, actual: Mapping[str, Actual], log: Log) -> None:
    """Raises UserError for a package that a server cannot have. Changes nothing but apt's lists."""
    for error in (await app_package_errors(design, fleet, actual, log, keep_lists=True)).values():
        raise error


async def app_package_errors(
    design: Design, fleet: Fleet, actual: Mapping[str, Actual], log: Log = silent, *, keep_lists: bool
) -> dict[str, UserError]:
    """Returns the error of each server that cannot have its packages."""
    site = design.layout.site
    missing = {name: missing_app_packages(site, name, actual[name]) for name in design.servers if name in actual}
    # One question at a time for each server: apt locks its lists.
    asked = {_asked_for(site, name, actual): name for name in missing if missing[name]}
    if not asked:
        return {}

    async def check(remote: Remote) -> None:
        name = asked[remote.server.name]
        keys, of_site = missing[name], sorted(missing_on(design, actual[name], name))
        protected = protected_packages(design.layout, actual[name])
        try:
            refusal = await ask(remote, check_app_packages, list(keys), of_site, protected, keep_lists)
        except StepFailed as error:
            raise UserError(
                error.where, error.problem, "make `apt-get update` work there", detail=error.detail
            ) from None
        if refusal:
            problem = f"{refusal['problem']}; nothing was changed"
            raise UserError(keys[refusal["package"]], problem, refusal["hint"], detail=refusal["detail"])

    with waiting_for(server_lines(log), "packages", "Debian's lists"):
        errors = (await fleet.run_on(check, asked))[1]
    return {asked[name]: error for name, error in errors.items()}


def _asked_for(site: Site, name: str, actual: Mapping[str, Actual]) -> str:
    """Returns the server itself, or a load balancer if the server's way out through it is not set up yet."""
    nat = nat_of(site, site.by_name[name])
    if nat and not nat.is_gateway and UNIT not in actual[name].manifest["units"]:
        return next((peer for peer in tunnel_peers(site, site.by_name[name]) if peer in actual), name)
    return name
