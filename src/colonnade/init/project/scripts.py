"""What a command runs: the shell scripts and the scripts of package.json that it leads to."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from glob import escape
from pathlib import Path, PurePosixPath

from colonnade.errors import UserError
from colonnade.init.project.documents import as_table, as_text, read_document, read_text

MOST_SCRIPTS = 20
PACKAGE_SCRIPT = re.compile(r"\b(?:npm|pnpm|yarn|bun)(?: run)? ([\w:-]+)")


def without_comments(script: str) -> str:
    """Returns a script without comments and messages."""
    return re.sub(r"(?m)^[ \t]*(#.*|echo [^&|;>\n]*$)", "", script)


def script_of(command: str, folders: Sequence[Path]) -> str:
    """Returns the text of all scripts that the command starts, without comments and messages."""
    texts, seen = [command], set[str]()
    for text in texts:
        for name, script in _scripts(text, folders, seen):
            if len(texts) <= MOST_SCRIPTS:
                texts.append(without_comments(script))
            seen.add(name)
    return "\n".join(texts[1:])


def _scripts(text: str, folders: Sequence[Path], seen: set[str]) -> Iterator[tuple[str, str]]:
    """Yields the name and text of each shell script or package.json script that `text` mentions."""
    words = (word for word in re.findall(r"[\w./-]+", text) if re.search(r"\.sh$|entrypoint|/", word))
    names = {PurePosixPath(word).name: word for word in words}
    # Within a script, other paths are programs of the system.
    wanted = [name for name in names if name.strip(".") and name not in seen and (not seen or name.endswith(".sh"))]
    for name in wanted[:MOST_SCRIPTS]:
        patterns = ["*/" * depth + escape(name) for depth in range(4)]
        if names[name].startswith("/"):
            # A folder that is copied to the image's root.
            patterns += [f"{above}{escape(names[name])}" for above in ("*", "*/*")]
        paths = (path for folder in folders for pattern in patterns for path in folder.glob(pattern))
        if path := next(filter(_is_script, paths), None):
            yield name, read_text(path)
    for name in (name for name in dict.fromkeys(PACKAGE_SCRIPT.findall(text)) if name not in seen):
        with suppress(UserError):
            scripts = as_table(read_document(folders[0] / "package.json").get("scripts"))
            yield name, "\n".join(as_text(scripts.get(key)) for key in (f"pre{name}", name))


def _is_script(path: Path) -> bool:
    """Return whether the file is a script. A command may also name a program that was built in the project's folder."""
    if "node_modules" in path.parts or not os.path.isfile(path):  # noqa: PTH113 - also for a name that is too long
        return False
    if re.search(r"\.sh$|entrypoint", path.name):
        return True
    try:
        with path.open("rb") as file:
            return bool(re.match(rb"#!.*sh\b", file.read(80)))
    except OSError:
        return False
