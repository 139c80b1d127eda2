"""Packs modules into a zip file, from which Python imports them."""

from __future__ import annotations

import io
from collections.abc import Mapping

COMPILED = ".compiled"
"""Ends the name of the copy of an archive that has bytecode too."""
MAIN = """import subprocess, sys
from colonnade.onhost.lib.answers import Failed
from {module} import {step}
try:
    {step}(*{arguments!r}, *sys.argv[1:])
except (Failed, OSError, subprocess.CalledProcessError) as error:
    sys.exit(str(error))
"""


def pack(files: Mapping[str, str | bytes]) -> bytes:
    """Returns the archive of these texts by their paths. Equal texts give equal bytes on every computer."""
    # Here, not above: it takes 10 ms, and each `plan` sends this module.
    from zipfile import ZipFile, ZipInfo

    with ZipFile(packed := io.BytesIO(), "w") as archive:
        for path, text in sorted(files.items()):
            member = ZipInfo(path)
            member.create_system, member.external_attr = 3, 0o644 << 16
            archive.writestr(member, text)
    return packed.getvalue()


def pack_step(files: Mapping[str, str], module: str, step: str, *arguments: object) -> bytes:
    """Returns an archive that Python runs. It calls the step with these arguments and its command line's."""
    return pack({**files, "__main__.py": MAIN.format(module=module, step=step, arguments=arguments)})
