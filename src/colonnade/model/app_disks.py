"""Where a server keeps an app's disk, and the units that mount and lock it."""

from __future__ import annotations

from colonnade.model.app import App

# Not among the releases, which are deleted when their server leaves the site.
DISKS = "/srv/colonnade-disks"


def disk_folder(app: App) -> str:
    """Returns the folder with the file `image`, and with `mount`, where that file system is mounted."""
    return f"{DISKS}/{app.name}"


def disk_files(app: App) -> str:
    """Returns the folder that the app gets. It exists only while the disk is mounted, and has no lost+found."""
    return f"{disk_folder(app)}/mount/files"


def disk_unit(app: str) -> str:
    return f"colonnade-disk-of-{app}.service"


def lock_unit(app: App, instance: str) -> str:
    return f"colonnade-disk-lock-of-{app.name}@{instance}.service"
