"""Folders of packages as an index has them: source only, with setuptools as their build backend or none at all."""

from __future__ import annotations

import tarfile
from io import BytesIO
from pathlib import Path

BACKEND = """
import os, zipfile
NAME, VERSION, TAG = {name!r}, {version!r}, {tag!r}
def build_wheel(folder, settings=None, metadata=None):
    content = "x = 1"
    {before}
    file = f"{{NAME}}-{{VERSION}}-{{TAG}}.whl"
    with zipfile.ZipFile(os.path.join(folder, file), "w") as wheel:
        wheel.writestr(f"{{NAME}}.py", content)
        info = f"{{NAME}}-{{VERSION}}.dist-info"
        metadata = f"Metadata-Version: 2.1\\nName: {{NAME}}\\nVersion: {{VERSION}}\\n{requires}"
        wheel.writestr(f"{{info}}/METADATA", metadata)
        wheel.writestr(f"{{info}}/WHEEL", f"Wheel-Version: 1.0\\nRoot-Is-Purelib: true\\nTag: {{TAG}}\\n")
        wheel.writestr(f"{{info}}/RECORD", "")
    return file
"""
PROJECT = '[build-system]\nrequires = []\nbuild-backend = "backend"\nbackend-path = ["."]\n'
COMPILES = 'import subprocess; subprocess.run([os.environ["CC"], "-c", "x.c"], check=True)'


def source_package(
    folder: Path, name: str, version: str = "1", before: str = "pass", tag: str = "py3-none-any", requires: str = ""
) -> Path:
    """An sdist whose build runs `before`."""
    folder.mkdir(parents=True, exist_ok=True)
    needed = f"Requires-Dist: {requires}" if requires else ""
    files = {
        "PKG-INFO": f"Metadata-Version: 2.2\nName: {name}\nVersion: {version}\n{needed}",
        "pyproject.toml": f'{PROJECT}[project]\nname = "{name}"\nversion = "{version}"\ndynamic = ["dependencies"]\n',
        "backend.py": BACKEND.format(name=name, version=version, tag=tag, before=before, requires=needed),
    }
    path = folder / f"{name}-{version}.tar.gz"
    with tarfile.open(path, "w:gz") as source:
        for file, text in files.items():
            member = tarfile.TarInfo(f"{name}-{version}/{file}")
            member.size = len(text.encode())
            source.addfile(member, BytesIO(text.encode()))
    return path
