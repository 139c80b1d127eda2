"""What a process of an application may do on a server: the same for its workers, its jobs and commands by hand."""

from __future__ import annotations

from colonnade.components.app.image_sandbox import image_properties, runtime_folders
from colonnade.components.shared.journals import journal_of
from colonnade.components.shared.postgres.clients import Client
from colonnade.components.shared.sandbox import SANDBOX
from colonnade.components.uploads.api import uploads_folder
from colonnade.model.app import VAR_TMP, App
from colonnade.model.app_disks import disk_files
from colonnade.model.scripts import shell_script
from colonnade.onhost.lib.slices import APPS, OOM_SCORE

RELEASES = "/srv/colonnade"
APPLIED = "/etc/colonnade/apps"
"""What `apply` writes. A generation runs from a copy: see onhost/steps/app_settings.py."""
# In an app's folder: a link for each worker to its release, and a file beside it once the worker is to end.
WORKERS, RETIRED = "workers", "retired"
# After the commands of the app's own packages.
PATH = "/usr/local/bin:/usr/bin:/bin"

# What apps on one server would share otherwise: memory, and systemd's word on who runs which command.
ISOLATED = ("PrivateIPC=true", "InaccessiblePaths=-/run/dbus -/run/systemd/transient")
HOME = "/run/colonnade-home"
TMP, SHARED_MEMORY = "/tmp", "/dev/shm"  # noqa: S108 - each unit has its own
DEFAULT_TMP_SIZE = "25%"
# Of the server, for each unit: one worker may be large while the others are small.
DEFAULT_MEMORY = "80%"
# Servers of Node.js, such as `next start`, list the network's addresses to print their URL, and fail if they may not.
LISTS_ADDRESSES = "RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK"


def apart(app: App, release: str, *, is_worker: bool = False, in_slice: str = APPS) -> tuple[str, ...]:
    """Returns the properties in which an app's sandbox differs from a daemon's.

    They come later in the unit, so they win.
    """
    limits = (f"Slice={in_slice}", f"MemoryMax={app.memory or DEFAULT_MEMORY}", f"OOMScoreAdjust={OOM_SCORE}")
    files = image_properties(app, release) if app.image else writable(app)
    disk = _disk(app, is_worker=is_worker)
    network = (LISTS_ADDRESSES,) if app.image or app.command else ()
    return (*limits, *ISOLATED, *network, f"LogNamespace={journal_of(app)}", *files, *disk, *_bounded(app))


def _disk(app: App, *, is_worker: bool) -> tuple[str, ...]:
    """Returns what gives a program the app's disk. Only the worker has the lock, so all others may only read."""
    if not app.disk:
        return ()
    return (f"BindPaths={disk_files(app)}" if is_worker else f"BindReadOnlyPaths=-{disk_files(app)}",)


def temporary_folders(app: App) -> tuple[str, ...]:
    """Returns the folders that have a bound."""
    folders = (*(() if app.asks_for_var_tmp else (TMP, VAR_TMP)), SHARED_MEMORY, HOME, *runtime_folders(app))
    return tuple(dict.fromkeys(folders))


def _bounded(app: App) -> tuple[str, ...]:
    """Returns a file system for each temporary folder. With PrivateTmp all units would share the room of two."""
    options = f"mode=1777,size={app.tmp_size or DEFAULT_TMP_SIZE}"
    folders = (f"TemporaryFileSystem={path}:{options}" for path in temporary_folders(app))
    return (f"PrivateTmp={'true' if app.asks_for_var_tmp else 'false'}", *folders)


def writable(app: App) -> tuple[str, ...]:
    """Returns the properties that let the app write its uploads, besides its home."""
    return (f"ReadWritePaths={uploads_folder(app)}",) if app.uploads else ()


def account(app: str) -> str:
    """Returns the name of the app's Unix user and group."""
    return f"app-{app}"


def restrict_code(group: str) -> str:
    """Returns a shell command that hides the app's code from other apps.

    It runs in the app's folder. nginx can still read the static files beside the code.
    """
    return shell_script("components/app", "restrict-code", GROUP=group)


def root(app: App) -> str:
    """Returns the app's folder on its servers, which holds `releases/` and the link `current`."""
    return f"{RELEASES}/{app.name}"


def environment_path(app: App) -> str:
    """Returns the path of the file with the app's variables and secrets. Only root, and so systemd, can read it."""
    return f"{APPLIED}/{app.name}.env"


def overrides_path(app: App, client: Client) -> str:
    """Returns the path of the variables that connect a command to the database as this client."""
    return f"{APPLIED}/{app.name}.{client}.env"


def reserve_path(app: App) -> str:
    """Returns the path of the variables with which a command logs in as the app's reserve role."""
    return f"{APPLIED}/{app.name}.reserve.env"


def unit_properties(
    app: App, release: str, *, secrets: bool = True, client: Client = Client.SESSIONS, is_worker: bool = False
) -> tuple[str, ...]:
    """Returns the properties of a transient unit that runs in a release.

    `release` is a path like `releases/4f0c…` or `current`.
    """
    folder = f"{root(app)}/{release}"
    files = (environment_path(app), overrides_path(app, client)) if secrets else ()
    return (
        f"User={account(app.name)}",
        f"Group={account(app.name)}",
        "SupplementaryGroups=colonnade-app",
        *_path_properties(app, folder),
        *(f"EnvironmentFile={file}" for file in files),
        f"EnvironmentFile=-{folder}/release.env",
        f"TimeoutStopSec={app.drain}",
        *SANDBOX,
        *apart(app, folder, is_worker=is_worker),
    )


def _path_properties(app: App, folder: str) -> tuple[str, ...]:
    """Returns the properties that set the working directory and the search paths. An image sets its own."""
    if app.image:
        return (f"Environment=HOME={HOME} PYTHONUNBUFFERED=1",)
    return (
        f"WorkingDirectory={folder}/app",
        f"Environment=PYTHONPATH={folder}/app:{folder}/site PYTHONUNBUFFERED=1 PYTHONDONTWRITEBYTECODE=1",
        f"Environment=HOME={HOME} PATH={folder}/site/bin:{PATH}",
    )
