"""Lets a request of a takeover fail, be the command's last, or meet a bucket or an old site that has gone for good.

The operator then does only what the errors say. Two sites never take writes unless the command has said so, and one
site serves in the end.
"""

import re
from contextlib import suppress
from datetime import datetime

import pytest

from colonnade.errors import UserError
from colonnade.onhost.lib import standby_paths as paths
from tests.operations.standby.world import CONVERTED, NEWER, Killed

MOST_COMMANDS = 12


def bucket_goes(world):
    world.bucket_is_up = False


def old_site_burns(world):
    world.old.is_on = False


def old_site_loses_ssh(world):
    world.old.has_ssh = False


def old_site_is_cut_off(world):
    world.old.has_ssh = world.old.has_bucket = False


def old_site_loses_bucket(world):
    world.old.has_bucket = False


def all_goes(world):
    world.old.is_on = world.bucket_is_up = False


def nothing(world):
    pass


def begun_handover(world):
    """A planned takeover has stopped the old site, and has ended before its record."""
    world.on_call = lambda _: "killed" if world.calls[-1][1] == "publish" else None
    with pytest.raises(Killed):
        world.take_over(world.new)
    world.calls.clear()


def newer_standby(world):
    world.upgrade()


def converted_and_called_off(world):
    """A conversion of an earlier state is left on a server that the call-off has not reached."""
    world.upgrade()
    begun_handover(world)
    world.on_call = lambda _: None
    left = [(server, server.files[CONVERTED]) for server in world.new.servers.values() if CONVERTED in server.files]
    world.take_over(world.old)
    assert left
    for server, version in left:
        assert CONVERTED not in server.files
        server.files[CONVERTED] = version
    world.advance(120)
    world.calls.clear()


# What has happened before, the site at which the command is aimed, and its options.
KINDS = {
    "planned": (nothing, "new", {}),
    "lost": (old_site_burns, "new", {"lost": True}),
    "lost, but it runs": (nothing, "new", {"lost": True}),
    "lost, but it runs out of reach": (old_site_loses_ssh, "new", {"lost": True}),
    "lost without the bucket, but it runs": (bucket_goes, "new", {"lost": True, "without_bucket": True}),
    "called off": (begun_handover, "old", {}),
    "upgrade": (newer_standby, "new", {}),
    "upgrade without the old site": (converted_and_called_off, "new", {"lost": True}),
}
FAILURES = ("killed", "refused", "unanswered")
LOSSES = (bucket_goes, old_site_burns, old_site_loses_ssh, old_site_is_cut_off, old_site_loses_bucket, all_goes)


def follow_the_errors(world, site, options):
    """Runs the command until a site serves. After the same error twice, runs the last command that the hint names."""
    last_error = ""
    for _ in range(MOST_COMMANDS):
        try:
            world.take_over(site, **options)
        except Killed:
            continue
        except UserError as error:
            world.log.append(f"error: {error}")
            if "has no backups" in error.problem:
                return site
            if error.problem == last_error:
                # A planned takeover may stay refused for as long as the old site serves.
                if not options and world.old.serves and "take-over" not in error.hint:
                    return world.old
                site, options = named_command(world, site, options, error)
            last_error = error.problem
        else:
            return site
    pytest.fail("no site serves:\n" + "\n".join(world.log))


def named_command(world, site, options, error):
    if not site.answers:
        return world.other(site), {}
    named = re.findall(r"(?:colonnade|run) (take-over|deploy)((?: --[a-z-]+)*)( with)?", error.hint)
    assert named, "the error names no way out:\n" + "\n".join(world.log)
    verb, flags, is_partner = named[-1]
    if verb == "deploy":
        site.live = {app.name for app in site.spec.apps}
        return site, options
    return world.other(site) if is_partner else site, {flag[2:].replace("-", "_"): True for flag in flags.split()}


def assert_ends_well(world, site):
    """Also once all that was away has come back."""
    said = "\n".join(world.log)
    assert site.serves, said
    if world.both_wrote:
        is_stranded = not world.old.reaches_bucket and (not world.old.answers or "could not be stopped" in said)
        was_said = "they take writes from visitors who still reach them" in said
        assert is_stranded and was_said, f"both sites have taken writes:\n{said}"
    if site is world.new:
        lost_after = re.findall(r"Writes after (\S+ \d\d:\d\d:\d\d)", said)
        has_all = max(server.commits for server in world.old.servers.values())
        promised = datetime.fromisoformat(lost_after[-1]).timestamp() if lost_after else has_all
        assert world.promotions[-1] >= promised, said
    world.bucket_is_up = world.old.has_ssh = world.old.has_bucket = True
    if not world.old.is_on:
        world.old.boot()
    world.take_over(site)
    world.both_wrote.clear()
    world.advance(30)
    assert site.serves and not world.both_wrote and (site.backups or site is world.old), said
    if site.postgres == NEWER:
        with pytest.raises(UserError, match="cannot follow the PostgreSQL 42"):
            world.stand_by(world.old)
        return
    world.stand_by(world.other(site))
    assert site.serves
    assert not any(paths.UNFINISHED_TAKEOVER in own.files for s in (world.old, world.new) for own in s.servers.values())


def moments(new_world, kind):
    """Returns the numbers of the requests to break: the first and the last of each series of equal requests."""
    prepare, aim, options = KINDS[kind]
    prepare(world := new_world())
    world.on_call = lambda _: None
    with suppress(UserError):
        world.take_over(getattr(world, aim), **options)
    calls = [None, *world.calls, None]
    return [number for number in range(1, len(calls) - 1) if len(set(calls[number - 1 : number + 2])) > 1]


def run_with(new_world, kind, fault, moment):
    prepare, aim, options = KINDS[kind]
    prepare(world := new_world())

    def on_call(number):
        if number == moment:
            world.log.append(f"{fault} at request {number}: {world.calls[-1]}")
            return fault if isinstance(fault, str) else fault(world)
        return None

    world.on_call = on_call
    site = follow_the_errors(world, getattr(world, aim), options)
    world.on_call = lambda _: None
    assert_ends_well(world, site)
    return world
