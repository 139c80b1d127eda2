"""Makes the layer of packages a virtual environment of the app's own Python.

Through PYTHONPATH, Debian's programs would load those packages too, and a child without the variable would find none.
"""

from __future__ import annotations

from collections.abc import Iterator

from colonnade.build.archive import Member
from colonnade.build.layer import Layer
from colonnade.components.app.api import root
from colonnade.model.app import App
from colonnade.onhost.steps.layers import TERMINFO, VENV

ADD_PACKAGES = b"import site, sys; site.addsitedir(sys.prefix)\n"
TERMINALS = "acdfklrstvwx"
"""The first letters of the usual values of TERM."""


def is_used(app: App) -> bool:
    """Returns whether the app gets a virtual environment. Its release would replace a PYTHONPATH of the spec."""
    return app.python is not None and "PYTHONPATH" not in (*dict(app.env), *app.secrets)


def files(app: App, interpreter: Layer) -> Iterator[Member]:
    """Yields what the layer needs besides `bin/python`."""
    home = f"{root(app)}/layers/{interpreter.name}/bin"
    yield Member(VENV, f"home = {home}\ninclude-system-site-packages = false\n".encode())
    yield Member(f"lib/python{app.python}/site-packages/colonnade.pth", ADD_PACKAGES)
    # conda-forge's ncurses looks for 78/xterm, and Debian has x/xterm.
    for letter in TERMINALS:
        yield Member(f"{TERMINFO}/{ord(letter):x}", b"", target=f"/usr/share/terminfo/{letter}")
