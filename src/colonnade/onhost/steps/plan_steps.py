"""The steps of a plan that a server carries out, and its answers. `apply/plan.py` makes them; apply.py runs them."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, Literal, NotRequired, TypedDict

UNIT_FILES = "/etc/systemd/system/"


class Ownership(TypedDict):
    owner: str
    group: str
    mode: str
    """In octal digits."""


class NewFile(Ownership):
    path: str
    content: str
    base64: NotRequired[bool]
    prepare: NotRequired[str | None]
    check: str | None
    secret: bool


class Readiness(TypedDict):
    """How to wait for a unit. model/resources.py explains the fields, at `Unit`."""

    name: str
    ready: str | None
    within: float
    progress: NotRequired[str | None]
    conditional: bool


class InstallPackages(TypedDict):
    op: Literal["install"]
    component: str
    names: list[str]


class InstallAppPackages(TypedDict):
    op: Literal["install-for-apps"]
    keys: dict[str, str]
    """By package: the key of the spec that names it."""
    protected: list[str]
    """How the names of the packages begin that must not be upgraded."""


class UpgradePackages(TypedDict):
    op: Literal["upgrade"]
    reboot: bool


class CheckFiles(TypedDict):
    op: Literal["check"]
    checks: list[tuple[str, str]]
    """Each is a path, and the command that checks the file."""


class AddUser(TypedDict):
    op: Literal["user"]
    component: str
    name: str
    home: str
    shell: str
    groups: list[str]


class MakeDirectory(Ownership):
    op: Literal["directory"]
    component: str
    path: str


class WriteFiles(TypedDict):
    op: Literal["files"]
    component: str
    files: list[NewFile]


class PrepareUnits(TypedDict):
    """Writes and enables the units of a new server together, and starts none."""

    op: Literal["prepare-units"]
    files: list[WriteFiles]
    enable: list[str]


class RemoveFiles(TypedDict):
    op: Literal["remove"]
    component: str
    paths: list[str]


class StartUnit(Readiness):
    op: Literal["unit"]
    action: Literal["start", "restart", "reload"]
    component: str
    enable: bool
    stamps: list[str]
    reverts: list[str]
    """Files that get their former content back if the unit does not become ready."""


class StopUnit(TypedDict):
    op: Literal["unit"]
    action: Literal["stop"]
    component: str
    name: str
    forget: bool
    """Whether the unit leaves the manifest."""


class RestartUnit(Readiness):
    op: Literal["restart"]


class RunTask(TypedDict):
    op: Literal["task"]
    component: str
    name: str
    command: str
    within: float
    key: str
    stamp: str


class StopApp(TypedDict):
    op: Literal["stop-app"]
    app: str
    forget: bool
    """Whether the app leaves the server. Otherwise only its processes stop, until the next boot."""
    jobs: NotRequired[bool]
    """Whether its jobs and their timers stop together with its processes."""


class SetMarker(TypedDict):
    op: Literal["marker"]
    path: str
    present: bool
    then: str | None
    """A program that acts on the marker."""
    text: NotRequired[str]


class RememberServers(TypedDict):
    op: Literal["remember"]
    component: str
    servers: list[dict[str, Any]]


class RecordApply(TypedDict):
    op: Literal["record-apply"]
    last_apply: dict[str, Any]


class RemoveSite(TypedDict):
    op: Literal["retire"]
    data: list[str]
    name: str
    address: str


class ArchiveData(TypedDict):
    op: Literal["archive-data"]
    data: list[str]


ServerStep = (
    InstallPackages
    | InstallAppPackages
    | UpgradePackages
    | CheckFiles
    | AddUser
    | MakeDirectory
    | WriteFiles
    | PrepareUnits
    | RemoveFiles
    | StartUnit
    | StopUnit
    | RestartUnit
    | RunTask
    | StopApp
    | SetMarker
    | RememberServers
    | RecordApply
    | RemoveSite
    | ArchiveData
)
Steps = Sequence[ServerStep]


class Answer(TypedDict, total=False):
    """Either `activity`, a line about work that takes long, or the result of the step with this number."""

    activity: str
    step: int
    ok: bool
    seconds: float
    problem: str
    detail: str
