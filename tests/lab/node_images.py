"""Stand-ins for the images of Node.js that `init` names: Debian with conda-forge's Node.js and npm."""

from __future__ import annotations

import platform
import subprocess
from pathlib import Path

from colonnade.build import conda_forge
from colonnade.init.stacks.node_image import NODE
from tests.lab.podman import DEBIAN, has, import_debian

FULL, SLIM = f"docker.io/library/node:{NODE}", f"docker.io/library/node:{NODE}-slim"
DOCKERFILE = f"""FROM {DEBIAN}
COPY {{folders}} /usr/local/
RUN mkdir -p /usr/local/etc && ln -s /etc/npmrc /usr/local/etc/npmrc && npm --version
ENV NEXT_TELEMETRY_DISABLED=1
"""


def build_node(folder: Path) -> None:
    """Needs podman, which keeps both images for the next run."""
    import_debian(folder)
    if has(FULL) and has(SLIM):
        return
    (context := folder / "node").mkdir()
    packages = conda_forge.solve(f"nodejs {NODE}.*", "Node.js", platform.machine(), "tests")
    conda_forge.download(packages, context, "tests", "Node.js")
    (context / ".dockerignore").write_text("*.conda\n*.bz2\n*/info\n*/include\n*/share\n*/lib/*.a\n")
    (context / "Dockerfile").write_text(DOCKERFILE.format(folders=" ".join(package.name for package in packages)))
    subprocess.run(["podman", "build", f"--tag={FULL}", f"--tag={SLIM}", context], check=True)
