"""Replaces what an app without an image may change by links: see components/app/writable.py."""

from __future__ import annotations

from dataclasses import replace
from pathlib import PurePosixPath

from colonnade.build.archive import Member
from colonnade.components.app.api import INITIAL, WRITABLE
from colonnade.model.app import App


def with_writable(app: App, members: tuple[Member, ...]) -> tuple[Member, ...]:
    """Returns the app's tree with those links. A path that the tree lacks becomes an empty folder."""
    for path in map(PurePosixPath, app.writable):
        moved, others = list[Member](), list[Member]()
        for member in members:
            if PurePosixPath(member.name).is_relative_to(path):
                moved.append(replace(member, name=f"{INITIAL}/{member.name}"))
            else:
                others.append(member)
        content = moved or [Member(f"{INITIAL}/{path}", b"", folder=True)]
        members = (*others, *content, Member(str(path), b"", target=f"{WRITABLE}/{path}"))
    return members
