"""colonnade's own files in a project: its state, with the lab's root key, and the secrets files.

No rule of the project puts them into a build or a release.
"""

from __future__ import annotations

import re

# With the temporary file of an atomic write, and an editor's or a merge's copy.
OWN = re.compile(r"(?:^|/)(?:\.colonnade|[^/]*\.secrets\.age(?:[.~][^/]*)?)(?:/|$)")


def is_own(path: str) -> bool:
    """Returns whether the path is one of colonnade's own files, or below one.

    It is relative, with `/` between its parts.
    """
    return bool(OWN.search(path))
