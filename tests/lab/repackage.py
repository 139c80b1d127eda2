"""Runs on a lab machine: makes a repository of updates from packages that are installed there.

Standard library only; see updates.py.
"""

from __future__ import annotations

import hashlib
import json
import re
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path("/srv/updates")
INFO = Path("/var/lib/dpkg/info")
SCRIPTS = ("preinst", "postinst", "prerm", "postrm", "conffiles", "triggers", "shlibs", "symbols")
# apt then knows no other source: an update of a list that cannot be fetched is an error.
CONFIG = Path("/etc/apt/apt.conf.d/99test-updates")
SOURCES = 'Dir::Etc::sourcelist "/srv/updates/sources.list";\nDir::Etc::sourceparts "/dev/null";\n'
BROKEN = "echo this update is broken >&2; exit 1\n"


def main(versions: dict[str, str], broken: list[str]) -> None:
    """`versions` has what to add to the version of each package; those in `broken` cannot be configured."""
    shutil.rmtree(ROOT, ignore_errors=True)
    ROOT.mkdir()
    (ROOT / "sources.list").write_text(f"deb [trusted=yes] file:{ROOT} ./\n")
    CONFIG.write_text(SOURCES)
    entries = [entry(repackage(name, suffix, name in broken)) for name, suffix in versions.items()]
    (ROOT / "Packages").write_text("\n".join(entries))


def repackage(name: str, suffix: str, is_broken: bool) -> Path:
    """As dpkg-repack does, which the machines lack."""
    tree = ROOT / name
    (tree / "DEBIAN").mkdir(parents=True)
    (tree / "DEBIAN/control").write_text(control(name, suffix))
    for kind in SCRIPTS:
        if source := info(name, kind):
            shutil.copy(source, tree / "DEBIAN" / kind)
    script = tree / "DEBIAN/postinst"
    # An earlier broken update may be what is installed now.
    text = script.read_text().replace(BROKEN, "") if script.exists() else "#!/bin/sh\n"
    script.write_text(text.replace("\n", f"\n{BROKEN}", 1) if is_broken else text)
    script.chmod(0o755)
    paths = (Path(line) for line in (info(name, "list") or Path()).read_text().splitlines())
    for path in paths:
        copy(path, tree)
    package = ROOT / f"{name}.deb"
    subprocess.run(["dpkg-deb", "-Znone", "--root-owner-group", "--build", str(tree), str(package)], check=True)
    shutil.rmtree(tree)
    return package


def control(name: str, suffix: str) -> str:
    text = subprocess.run(["dpkg-query", "-s", name], stdout=subprocess.PIPE, text=True, check=True).stdout
    text = re.sub(r"^(Status|Conffiles|Config-Version):.*\n( .*\n)*", "", text, flags=re.MULTILINE)
    # A later one replaces the suffix of an earlier one.
    return re.sub(r"^(Version: [^\n]*?)(\+test[0-9]+)?$", rf"\1{suffix}", text, flags=re.MULTILINE)


def info(name: str, kind: str) -> Path | None:
    """dpkg's own file about a package; some have the architecture in their name."""
    return next((path for path in (INFO / f"{name}.{kind}", *INFO.glob(f"{name}:*.{kind}")) if path.exists()), None)


def copy(path: Path, tree: Path) -> None:
    """Links stay links. An image may lack documentation that the package has."""
    target = tree / str(path).lstrip("/")
    if path.is_dir() and not path.is_symlink():
        target.mkdir(parents=True, exist_ok=True)
    elif path.is_symlink() or path.exists():
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(path, target, follow_symlinks=False)


def entry(package: Path) -> str:
    """What apt reads of it."""
    fields = subprocess.run(["dpkg-deb", "-f", str(package)], stdout=subprocess.PIPE, text=True, check=True).stdout
    data = package.read_bytes()
    return f"{fields}Filename: ./{package.name}\nSize: {len(data)}\nSHA256: {hashlib.sha256(data).hexdigest()}\n"


if __name__ == "__main__":
    main(*json.loads(sys.argv[1]))
