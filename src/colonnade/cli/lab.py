"""`colonnade lab`: the same site on machines of this computer, where every failure can be tried."""

from __future__ import annotations

import asyncio
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path
from time import perf_counter
from typing import Annotated

import typer

from colonnade import lab
from colonnade.cli.apply import converge
from colonnade.cli.check import check_apps
from colonnade.cli.common.completion import server_names
from colonnade.cli.common.options import DEFAULT_FILE, FileOption, OutputOption
from colonnade.cli.common.session import Session, log, open_session, print_json
from colonnade.cli.deploy import deploy_apps
from colonnade.components.public_certificates.api import ordered_names
from colonnade.lab import front, internet, provider, quota, rough
from colonnade.lab.requirements import require_fit_computer
from colonnade.lab.sudo import obtain_root
from colonnade.model.container_image import SHELL_PACKAGE
from colonnade.model.resources import Package
from colonnade.observe.status_json import dashboard_url
from colonnade.onhost.lib.sizes import format_size
from colonnade.operations.deploy.access.build_targets import build_targets
from colonnade.operations.deploy.access.connect import bundles
from colonnade.operations.lab_bucket import make_up_keys, played_buckets, start_buckets
from colonnade.operations.own_addresses import require_lab
from colonnade.spec import Loaded, load
from colonnade.spec.environments import LAB
from colonnade.spec.lab_network import delete_lab_host_numbers, lab_host_numbers, lab_network
from colonnade.spec.lab_site import INTERNET_CAS

NameArgument = Annotated[str, typer.Argument(metavar="SERVER", autocompletion=server_names, show_default=False)]

BareOption = Annotated[
    bool, typer.Option("--bare", help="create servers with nothing but sshd and Python, and leave the rest to `apply`")
]
RoughOption = Annotated[
    bool, typer.Option("--rough", help="lose packets and pause machines at random, until the next `lab up` without it")
]
CoresOption = Annotated[
    float | None,
    typer.Option(
        "--cores",
        min=quota.LEAST,
        max=1024,
        help="processor time of each server, like 0.25, until the next `lab up` without it",
    ),
]
KeepBucketOption = Annotated[
    bool, typer.Option("--keep-bucket", help="keep the lab's bucket for the next `lab up`, as after a total loss")
]

app = typer.Typer(help="Run the same site on machines of this computer. Calls sudo.", no_args_is_help=True)


def spec_of(session: Session) -> lab.LabSpec:
    """Returns what the lab must know of a site.

    The image has the packages of every component, so one image serves all sites.
    """
    return replace(
        _without_packages(session.loaded),
        packages=(*packages(session), *(internet.PACKAGES if ordered_names(session.site) else ())),
        suites={name: (suite, packages(session, suite)) for name, suite in _suites(session.loaded).items()},
    )


def _suites(loaded: Loaded) -> dict[str, str]:
    """Returns the Debian of each machine that has another one than the default, also of a standby's machines."""
    return {**loaded.suites, **(loaded.partner.suites if loaded.partner else {})}


def _without_packages(loaded: Loaded) -> lab.LabSpec:
    """Returns the machines and their network, which is enough for commands that boot no machine. Needs no secret."""
    site, network = loaded.first.site, lab_network(loaded.first.site.name)
    others = (of_site.site for of_site in (loaded, loaded.partner) if of_site and of_site is not loaded.first)
    servers = (*site.servers, *(server for standby in others for server in standby.servers))
    machines = tuple((server.name, server.address) for server in servers)
    public = tuple((server.name, address) for server in servers for address in server.public)
    outside = bool(ordered_names(site))
    if provider.is_needed(site):
        machines = (*machines, (provider.NAME, network.provider))
        public = (*public, (provider.NAME, network.public_provider)) if public else public
    if front.is_needed(site):
        machines = (*machines, (front.NAME, network.front))
    return lab.LabSpec(
        site=site.name,
        bridge=network.bridge,
        gateway=network.gateway,
        machines=(*machines, (internet.NAME, network.internet)) if outside else machines,
        packages=(),
        state=loaded.first.state,
        name_server=network.internet if outside else None,
        public_gateways=network.public_gateways(address for _, address in public),
        public=public,
    )


def _open_lab(file: Path) -> lab.LabSpec:
    """Returns the spec's machines, once this command has root for them."""
    spec = _without_packages(load(file, LAB))
    obtain_root(log)
    return spec


def packages(session: Session, suite: str | None = None) -> tuple[str, ...]:
    """Returns the packages of the servers with this Debian suite. Without such a server, those of all servers."""
    suites, servers = session.loaded.suites, session.known_design().servers
    designs = [design for name, design in servers.items() if suite and suites.get(name) == suite] or servers.values()
    names = {package.name for design in designs for _, package in design.all(Package)}
    # Only a machine knows which PostgreSQL its Debian has, so `apply` installs that.
    names = {name for name in names if not (suite and name.startswith("postgresql-"))}
    # A machine has the packages of its birth: with this one an app can become an image later.
    # Every image has sudo, so deploy keys need no image of their own.
    return tuple(sorted({*names, SHELL_PACKAGE} - {"sudo"}))


@app.command()
def up(
    file: FileOption = DEFAULT_FILE, bare: BareOption = False, is_rough: RoughOption = False, cores: CoresOption = None
) -> None:
    """Create the machines, apply the spec and deploy the apps. May be called again at any time."""
    started = perf_counter()
    loaded = load(file, LAB)
    obtain_root(log)
    require_fit_computer()
    make_up_keys(loaded)
    session = open_session(file, LAB)
    rough.smooth(session.site.name)
    if lab.exists(session.site.name):
        # The apply and the deploy get all that the computer has.
        lab.limit_cores(spec_of(session), session.site.by_name, None)
    if bare:
        _start_machines(session, bare=tuple(session.site.by_name))
        lab.limit_cores(spec_of(session), session.site.by_name, cores)
        if is_rough:
            rough.roughen(spec_of(session), log)
        print(f"{session.site.name} has bare machines after {perf_counter() - started:.0f} s")
        log("next: colonnade apply, then colonnade deploy")
        return
    check_apps(session.loaded, session.site.apps)
    targets = build_targets(session.loaded)
    with ThreadPoolExecutor(1) as background:
        # The bundle needs the registry and one core for a few seconds: time that the machines take to boot.
        building = background.submit(bundles, session, session.site.apps)
        session = _converge(session)
        built = building.result()
    if build_targets(session.loaded) != targets:
        # Only the machines know which Python their Debian has.
        built = bundles(session, session.site.apps)
    asyncio.run(deploy_apps(session, built))
    lab.limit_cores(spec_of(session), session.site.by_name, cores)
    if is_rough:
        rough.roughen(spec_of(session), log)
    addresses = " ".join(dashboard_url(address) for address in session.site.addresses)
    print(f"{session.site.name} is up in {perf_counter() - started:.0f} s: {addresses}")


def rescale(file: Path, environment: str | None) -> None:
    """Brings the lab to a spec that was just edited.

    New machines start before the apply, and old ones stop after it.
    """
    obtain_root(log)
    session = _converge(open_session(file, LAB), environment)
    spec = spec_of(session)
    # New servers get the size of the others.
    if cores := max(quota.cores_of(machine) or 0.0 for machine in spec.all):
        lab.limit_cores(spec, session.site.by_name, cores)


def _converge(session: Session, environment: str | None = LAB) -> Session:
    """Starts the machines and applies the spec.

    Returns the updated session. Machines that have left the spec run until their servers are removed.
    """
    session = _start_machines(session)
    asyncio.run(converge(session if environment == LAB else open_session(session.loaded.path, environment), yes=True))
    if lab.removed_machines(spec := spec_of(session), host_numbers_of(session)):
        lab.up(spec, log)
    return session


def _start_machines(session: Session, bare: tuple[str, ...] = ()) -> Session:
    """Starts the servers, and the machines that play the world outside the site. Returns the updated session."""
    spec = spec_of(session)
    removed = lab.removed_machines(spec, host_numbers_of(session))
    lab.up(replace(spec, machines=(*spec.machines, *removed), bare=bare), log)
    require_lab(spec.site)
    if played_buckets(session.loaded):
        start_buckets(session, spec)
        session = open_session(session.loaded.path, LAB)
    if ordered_names(session.site):
        session = _with_internet(session, spec)
    provider.remove_routes(spec)
    if provider.is_needed(session.site):
        provider.start(spec, session.site)
    if front.is_needed(session.site):
        front.start(spec, session.vault, session.site)
    return session


def _with_internet(session: Session, spec: lab.LabSpec) -> Session:
    """Starts the lab's stand-in for the internet. Returns a session that knows the CAs which its visitors trust."""
    trusted = internet.start(spec, session.vault, session.site)
    (session.loaded.state / INTERNET_CAS).write_text(trusted)
    return open_session(session.loaded.path, LAB)


def host_numbers_of(session: Session) -> dict[str, str]:
    """Returns the address of every server name that the lab has had."""
    network = lab_network(session.site.name)
    numbers = lab_host_numbers(session.loaded.state, ())
    return {name: network.server(number) for name, number in numbers.items()}


@app.command()
def down(file: FileOption = DEFAULT_FILE, keep_bucket: KeepBucketOption = False) -> None:
    """Delete the machines and the lab's bucket; the image stays for the next time."""
    spec = _open_lab(file)
    lab.down(spec, log, keep_bucket=keep_bucket)
    delete_lab_host_numbers(spec.state)


@app.command()
def ps(file: FileOption = DEFAULT_FILE, output: OutputOption = "text") -> None:
    """List the machines."""
    machines = lab.ps(_open_lab(file))
    if output == "json":
        print_json(
            [
                {"name": m.name, "address": m.address, "state": m.state, "memory": m.memory, "uptime": m.uptime}
                for m in machines
            ]
        )
        return
    for state in machines:
        memory, uptime = format_size(state.memory or 0), state.uptime or 0
        print(f"{state.name:<12} {state.address:<16} {state.state:<8} {memory:>8} {uptime:>6.0f} s")


@app.command()
def stop(name: NameArgument, file: FileOption = DEFAULT_FILE) -> None:
    """Stop a machine at once, as in a power failure."""
    lab.stop(_open_lab(file), name)


@app.command()
def pause(name: NameArgument, file: FileOption = DEFAULT_FILE) -> None:
    """Pause a machine, as a hypervisor would. `lab start` resumes it."""
    lab.pause(_open_lab(file), name)


@app.command()
def start(name: NameArgument, file: FileOption = DEFAULT_FILE) -> None:
    """Start a stopped machine on its old disk, or let a paused one go on."""
    spec = spec_of(open_session(file, LAB))
    obtain_root(log)
    lab.start(spec, name)


@app.command()
def cut(name: NameArgument, file: FileOption = DEFAULT_FILE) -> None:
    """Disconnect a server's network."""
    lab.cut(_open_lab(file), name)


@app.command()
def heal(name: NameArgument, file: FileOption = DEFAULT_FILE) -> None:
    """Reconnect a server's network."""
    lab.heal(_open_lab(file), name)
