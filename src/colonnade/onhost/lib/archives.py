"""Packs modules into a zip file, from which Python imports them."""

from __future__ import annotations

import io
from collections.abc import Mapping


def pack(files: Mapping[str, str]) -> bytes:
    """Returns the archive of these texts by their paths. Equal texts give equal bytes on every computer."""
    # Here, not above: it takes 10 ms, and each `plan` sends this module.
    from zipfile import ZipFile, ZipInfo

    with ZipFile(packed := io.BytesIO(), "w") as archive:
        for path, text in sorted(files.items()):
            member = ZipInfo(path)
            member.create_system, member.external_attr = 3, 0o644 << 16
            archive.writestr(member, text)
    return packed.getvalue()
