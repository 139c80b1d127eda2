"""`.pth` files of packages: Python reads those in site directories, and a folder in PYTHONPATH is none.

A layer that has any gets a site directory for the app's user, with one `.pth` file that has the others read.
"""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.build.archive import Member
from colonnade.onhost.steps.layers import USER_BASE

# By the name that PYTHONPATH has for the layer: under a second one, Python would search every folder twice.
READ_ALL = f"""# managed by colonnade
import os, site, sys; exec("for path in [*sys.path]: os.path.isdir(path + '/{USER_BASE}') and site.addsitedir(path)")
"""


def site_directory(packages: Iterable[Member], python: str) -> tuple[Member, ...]:
    """Returns the file that makes Python read the packages' `.pth` files, if they have any."""
    if not any(member.name.endswith(".pth") and "/" not in member.name for member in packages):
        return ()
    return (Member(f"{USER_BASE}/lib/python{python}/site-packages/colonnade.pth", READ_ALL.encode()),)
