"""`scale` in terms of the spec: which names come and go, and the text that says so. Pure."""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from colonnade.components.shared.postgres.options import PatroniOptions
from colonnade.errors import Exit, UserError
from colonnade.model.site import Role, Site
from colonnade.spec.checks.placement import server_lists
from colonnade.spec.checks.problems import nearest
from colonnade.spec.toml import edit as editing
from colonnade.spec.toml.positions import Keys

ALL = "all"
WORKERS = "workers"
MOST_WORKERS = 64
AUTO = "auto"
# Where each commit must be on two servers, one of three may be lost.
DURABLE = 3
Listed = Mapping[str, Sequence[str]]
"""Names of servers by the role that the spec lists them under."""


@dataclass(frozen=True, slots=True)
class Target:
    """One word of the command: `app=3`, `web.workers=4`, `web.mail=0`, or `app` alone, to say what --add is for."""

    role: str = ""
    app: str = ""
    count: int | None = None
    process: str = ""


@dataclass(frozen=True)
class Order:
    """What is to change."""

    adds: tuple[tuple[str, str, str], ...] = ()
    """(role, name, address)."""
    removes: tuple[tuple[str, str], ...] = ()
    """(role, name)."""
    workers: Mapping[str, int] = field(default_factory=dict)
    processes: Mapping[tuple[str, str], int] = field(default_factory=dict)
    """By app and process: the copies on each of its servers."""


def parse_target(word: str, apps: Mapping[str, Collection[str]], listed: Listed) -> Target:
    """Parses a word such as `app=3`. `apps` has the processes of each app.

    Raises UserError with exit status 64 if it means nothing here. `APP.workers=auto` has no count yet.
    """
    name, equals, number = word.partition("=")
    app, dot, part = name.rpartition(".")
    names = [f"{app_name}.{known}" for app_name, processes in apps.items() for known in (WORKERS, *processes)]
    if dot and name not in names:
        raise _usage(word, f"expected ROLE=N, APP.{WORKERS}=N or APP.PROCESS=N", nearest(name, names))
    if dot and part != WORKERS:
        if not number.isdecimal() or int(number) > MOST_WORKERS:
            raise _usage(word, f"expected a number of copies from 0 to {MOST_WORKERS}", f"{name}=1")
        return Target(app=app, count=int(number), process=part)
    is_auto = bool(dot) and number == AUTO
    count = _count(word, number) if equals and not is_auto else None
    if not dot:
        if name not in listed:
            raise _unlisted(name, listed)
        return Target(role=name, count=count)
    if not is_auto and (count is None or count > MOST_WORKERS):
        raise _usage(word, f"expected a number of workers from 1 to {MOST_WORKERS}", f"{name}=4")
    return Target(app=app, count=count)


def _count(word: str, number: str) -> int:
    """Parses a count of at least 1. Raises UserError otherwise."""
    if not number.isdecimal():
        raise _usage(word, "expected a whole number", f"{word.partition('=')[0]}=3")
    if int(number) == 0:
        raise _usage(word, "a site with none of them serves nothing", f"{word.partition('=')[0]}=1 or more")
    return int(number)


def _unlisted(name: str, listed: Listed) -> UserError:
    """Returns the error for a role that the spec does not list."""
    if name in set(Role) and ALL in listed:
        hint = f"{ALL}=N adds or removes servers of every role; or list {name} servers by themselves in the spec"
        return _usage(name, f"the spec gives every role to the servers under `{ALL}`", hint)
    if name in set(Role):
        hint = f"list servers for {name} in the spec first"
        return _usage(name, "the spec leaves it out: it is placed on servers of other roles", hint)
    return _usage(name, "there is no such role", nearest(name, listed))


def parse_order(targets: Sequence[Target], add: Mapping[str, str], remove: Sequence[str], listed: Listed) -> Order:
    """Chooses which servers to add and remove.

    A new server takes the next number, and the highest-numbered goes unless another is named.

    `add` holds addresses by name. Those of servers that only a count asks for are left empty.
    """
    roles = [target.role for target in targets if target.role]
    taken = {name for names in listed.values() for name in names}
    removed = [(_role_of(name, roles, listed), name) for name in remove]
    new = [(_role_to_join(name, roles), name, address) for name, address in add.items()]
    if taken_name := next((name for name in add if name in taken), None):
        raise _usage(taken_name, "a server of this name already exists", "take another")
    for target in (target for target in targets if target.role and target.count is not None):
        left = [name for name in listed[target.role] if (target.role, name) not in removed]
        left += [name for role, name, _ in new if role == target.role]
        more = (target.count or 0) - len(left)
        # Where all of them go, their names say how the next ones are called.
        names = next_names(left or listed[target.role], more, {*taken, *(name for _, name, _ in new)})
        new += [(target.role, name, "") for name in names]
        removed += [(target.role, name) for name in highest(left, -more)]
    workers = {target.app: target.count for target in targets if target.app and target.count and not target.process}
    processes = {(target.app, target.process): target.count or 0 for target in targets if target.process}
    return Order(tuple(new), tuple(removed), workers, processes)


def _role_of(name: str, roles: Collection[str], listed: Listed) -> str:
    """Returns the role from which the named server is removed. Raises UserError if that is unknown or ambiguous."""
    everywhere = [role for role, names in listed.items() if name in names]
    candidates = [role for role in everywhere if role in roles] or everywhere
    if not candidates:
        known_names = {server for names in listed.values() for server in names}
        raise _usage(name, "there is no such server", nearest(name, known_names))
    if len(candidates) > 1:
        hint = f"say which: colonnade scale {candidates[0]} --remove {name}"
        raise _usage(name, f"is listed under {' and '.join(candidates)}", hint)
    return candidates[0]


def _role_to_join(name: str, roles: Sequence[str]) -> str:
    """Returns the only role, or raises a usage error."""
    if len(roles) != 1:
        raise _usage(name, "expected one role before --add", f"colonnade scale app --add {name}=ADDRESS")
    return roles[0]


def next_names(names: Sequence[str], count: int, taken: Collection[str]) -> list[str]:
    """Returns new names that continue the pattern: app1, app2 → app3; a, b, c → d; web08, web09 → web10."""
    new_names: list[str] = []
    last = max(names, key=natural, default="")
    while len(new_names) < count:
        last = _after(last)
        if last not in taken:
            new_names.append(last)
    return new_names


def _after(name: str) -> str:
    """Returns the name with its number or letter incremented. Raises UserError if it has neither."""
    if match := re.fullmatch(r"(.*?)(\d+)", name):
        stem, digits = match.groups()
        return f"{stem}{int(digits) + 1:0{len(digits)}}"
    if re.fullmatch("[a-y]", name):
        return chr(ord(name) + 1)
    raise _usage(name, "its name has no number to increment", "name the new one: --add NAME=ADDRESS")


def highest(names: Sequence[str], count: int) -> list[str]:
    """Returns the `count` names with the highest numbers, which are removed first."""
    return sorted(names, key=natural, reverse=True)[: max(0, count)]


def natural(name: str) -> tuple[tuple[int, int, str], ...]:
    """Returns a sort key by which app10 comes after app9."""
    parts = (part for part in re.split(r"(\d+)", name) if part)
    return tuple((1, int(part), "") if part.isdigit() else (0, 0, part) for part in parts)


def edited_text(text: str, order: Order, file: str, listed: Listed) -> str:
    """Returns the spec's text with the order carried out. Raises UserError if the text has no place for it."""
    for role, name, address in order.adds:
        text = _placed(editing.add(text, ("servers", role, name), json.dumps(address)), file, f"servers.{role}")
    for role, name in order.removes:
        keys = ("servers", role, name)
        if editing.form(text, keys) is not editing.Form.ITEM:
            _require_alone(role, name, listed)
        text = editing.remove(text, keys)
    for app, count in order.workers.items():
        app_keys = ("apps", app, WORKERS)
        edited = editing.replace(text, app_keys, str(count)) or editing.add(text, app_keys, str(count))
        text = _placed(edited, file, f"apps.{app}")
    for (app, process), count in order.processes.items():
        text = _with_count(text, ("apps", app, "processes", process), count, file)
    return text


def _with_count(text: str, keys: Keys, count: int, file: str) -> str:
    """Returns the text with the count of a process. A process that is only a command becomes a table."""
    if command := editing.string_at(text, keys):
        edited = text if count == 1 else editing.replace(text, keys, f"{{ command = {command}, count = {count} }}")
    else:
        count_keys = (*keys, "count")
        edited = editing.replace(text, count_keys, str(count)) or editing.add(text, count_keys, str(count))
    return _placed(edited, file, ".".join(map(str, keys)))


def without_placements(text: str, order: Order, site: Site) -> str:
    """Returns the text without the removed app servers in any `servers`. UserError for the last server of a list."""
    removed = {name for role, name in order.removes if role in (ALL, Role.APP)}
    for table, names in server_lists(site):
        if removed.issuperset(names):
            key = ".".join(map(str, (*table, "servers")))
            hint = "name another server there, or remove that table; then colonnade apply"
            raise _usage(" and ".join(names), f"{key} would have no server left", hint)
        for name in removed.intersection(names):
            if editing.form(text, (*table, "servers", name)):
                text = editing.remove(text, (*table, "servers", name))
    return text


def _placed(text: str | None, file: str, table: str) -> str:
    """Returns the edited text. Raises UserError if the edit found no table to write into."""
    if text is None:
        raise UserError(file, f"has no table {table} to write into", "edit it by hand, then colonnade apply")
    return text


def _require_alone(role: str, name: str, listed: Listed) -> None:
    """Refuses to remove a server's address from a role while other roles still list its name."""
    others = [other for other, names in listed.items() if other != role and name in names]
    if others:
        hint = f"take it out of that role first: colonnade scale {others[0]} --remove {name}"
        raise _usage(name, f"is listed under {' and '.join(others)} too", hint)


def require_enough(before: Site, after: Site) -> None:
    """Refuses to shrink to one server, or to fewer database servers than the durability needs.

    The spec's own checks allow both.
    """
    if len(after.servers) == 1 < len(before.servers):
        raise _usage(ALL, f"a site of {len(before.servers)} servers cannot shrink to one", "keep three")
    durability = after.option(PatroniOptions).durability
    had, has = (len(site.with_role(Role.DB)) for site in (before, after))
    if durability != "none" and has < min(DURABLE, had):
        reason = f'with durability "{durability}" each commit is on two servers, also after a loss'
        hint = 'keep three; or set durability = "none" in [postgres], and commits may be lost'
        raise _usage("db", f"{reason}: db needs three, not {has}", hint)


def _usage(where: str, problem: str, hint: str) -> UserError:
    """Returns a usage error that says that nothing was changed."""
    return UserError(where, f"{problem}; nothing was changed", hint, exit_code=Exit.USAGE)
