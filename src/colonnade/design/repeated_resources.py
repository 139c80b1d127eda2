"""A server has each file, unit and task once, although several apps or components may ask for it."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.errors import UserError
from colonnade.model.resources import File, Program, Resource, Task, Unit
from colonnade.model.site import Server

Part = tuple[str, tuple[Resource, ...]]
"""The name of a component, and its resources."""


def without_repeats(server: Server, parts: Iterable[Part]) -> tuple[Part, ...]:
    """Keep the first of equal resources. Raises UserError for two different resources with one path or name."""
    claims: dict[str, Resource] = {}

    def is_first(resource: Resource) -> bool:
        if (name := _claimed_name(resource)) is None:
            return True
        if name not in claims:
            claims[name] = resource
            return True
        if claims[name] != resource:
            problem = f"two parts of the spec need {name}, each with its own content"
            raise UserError(server.name, problem, "rename the app, process or job whose name is in it")
        return False

    return tuple((component, tuple(filter(is_first, resources))) for component, resources in parts)


def _claimed_name(resource: Resource) -> str | None:
    """Return the name that no other resource may have. The plan merges packages, users and folders itself."""
    match resource:
        case File() | Program():
            return f"the file {resource.path}"
        case Unit():
            return f"the unit {resource.name}"
        case Task():
            return f"the task {resource.name!r}"
        case _:
            return None
