"""Next.js, SvelteKit and Vite: what their builds write, how that is served, and the keys that follow."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from colonnade.init import questions
from colonnade.init.declarations import Declaration, Doubt, Key, value_of
from colonnade.init.formats.deployment import Deployment
from colonnade.init.formats.platforms import hashed_files
from colonnade.init.project.documents import read_text
from colonnade.init.stacks.folder import Folder

NEXT, SVELTEKIT, VITE = "Next.js", "SvelteKit", "Vite"
ACTIONS_KEY = "NEXT_SERVER_ACTIONS_ENCRYPTION_KEY"
"""Next.js derives the IDs of Server Actions from this key, and makes up a new key for each build that lacks it."""
ACTIONS_SECRET = "SERVER_ACTIONS_SECRET"  # noqa: S105 - the name of a secret


@dataclass(frozen=True, slots=True)
class Framework:
    name: str
    config_file: str
    config: str
    """The text of the framework's configuration, without lines of comments."""
    hashed_folder: str
    """The folder in which the build writes files with a hash in their names."""
    hashed_url: str
    exported_folder: str | None = None
    """The folder with the whole site, if the build writes no server."""

    @property
    def has_next_server(self) -> bool:
        return self.name == NEXT and not self.exported_folder


def find_framework(folder: Path) -> Framework | None:
    """Returns the framework that builds the project in `folder`, or None."""
    package = read_text(folder / "package.json")
    if re.search(r'"next"\s*:', package):
        return _next(*_config(folder, "next"))
    if '"@sveltejs/kit"' in package:
        return _sveltekit(*_config(folder, "svelte", "vite"))
    # Without index.html, Vite is the bundler of another framework or of a library.
    if re.search(r"\bvite build\b", package) and (folder / "index.html").is_file():
        return _vite(*_config(folder, "vite"))
    return None


def _config(folder: Path, *tools: str) -> tuple[str, str]:
    """Returns the name of the tools' first configuration file, and the text of all."""
    paths = [path for tool in tools for path in sorted(folder.glob(f"{tool}.config.*[jt]s"))]
    text = re.sub(r"(?m)^[ \t]*(//|/?\*).*", "", "\n".join(map(read_text, paths)))
    return paths[0].name if paths else f"{tools[0]}.config.js", text


def _option(config: str, name: str, default: str = "") -> str:
    """Returns an option that is a literal path, without slashes at its ends."""
    match = re.search(rf"""\b{name}\s*:\s*["'](?:\./)?([\w./-]+)["']""", config)
    return match[1].strip("/") if match else default


def _url(*parts: str) -> str:
    return f"{PurePosixPath('/', *parts)}/"


def _next(file: str, config: str) -> Framework:
    url = _url(_option(config, "assetPrefix") or _option(config, "basePath"), "_next/static")
    if _option(config, "output") == "export":
        folder = _option(config, "distDir", "out")
        return Framework(NEXT, file, config, f"{folder}/_next/static", url, folder)
    return Framework(NEXT, file, config, f"{_option(config, 'distDir', '.next')}/static", url)


def _sveltekit(file: str, config: str) -> Framework:
    hashed = f"{_option(config, 'appDir', '_app')}/immutable"
    base = _option(config, "base")
    if "adapter-static" in config:
        folder = _option(config, "pages", "build")
        return Framework(SVELTEKIT, file, config, f"{folder}/{hashed}", _url(base, hashed), folder)
    folder = str(PurePosixPath(server_folder(config), "client", base, hashed))
    return Framework(SVELTEKIT, file, config, folder, _url(base, hashed))


def server_folder(config: str) -> str:
    """Returns the folder in which SvelteKit's adapter for Node.js writes the server."""
    return _option(config, "out", "build")


def _vite(file: str, config: str) -> Framework:
    folder, hashed = _option(config, "outDir", "dist"), _option(config, "assetsDir", "assets")
    return Framework(VITE, file, config, f"{folder}/{hashed}", _url(_option(config, "base"), hashed), folder)


def read_hashed_files(framework: Framework, folder: Path, source: str) -> Iterator[Key]:
    """Yields the keys with which nginx serves the framework's hashed files. `folder` is the project's."""
    # Vite copies the files of public/ to its output, without a hash.
    has_others = framework.name == VITE and (folder / "public" / PurePosixPath(framework.hashed_folder).name).is_dir()
    name = f"hashed files of {framework.name}"
    return hashed_files(name, source, framework.hashed_folder, framework.hashed_url, has_others=has_others)


def read_own_next(folder: Folder, deployment: Deployment, declared: Sequence[Declaration]) -> Iterator[Declaration]:
    """Yields what Next.js needs in the project's own image, if the folder has that framework."""
    framework = find_framework(folder.root / folder.path)
    if not (framework and framework.has_next_server):
        return
    file = deployment.dockerfile or ""
    dockerfile = deployment.text(file)
    # The image must have the folder below its WORKDIR, or the deploy fails.
    is_copied = re.search(rf"(?m)^COPY .* (\./)?{re.escape(framework.hashed_folder)}/?$", dockerfile)
    if is_copied and not value_of(declared, "static"):
        yield from read_hashed_files(framework, folder.root / folder.path, file)
    yield from read_next(framework, folder, dockerfile)


def read_next(framework: Framework, folder: Folder, dockerfile: str) -> Iterator[Declaration]:
    """Yields what a server of Next.js needs with several workers. `dockerfile` is the text that builds it."""
    package, output = folder.source("package.json"), PurePosixPath(framework.hashed_folder).parent
    yield Key("volume", "cache of Next.js", package, "writable", [f"{output}/cache", f"{output}/server/route-cache"])
    if not re.search(r"\bcacheHandlers?\b", framework.config):
        yield Doubt("setting", "cache of Next.js", folder.source(framework.config_file), questions.CACHE_IN_WORKER)
    if f"id={ACTIONS_SECRET}" in dockerfile:
        yield Key("build step", "Server Actions", package, "build_secrets", [ACTIONS_SECRET])
        yield Doubt("build step", "Server Actions", package, questions.make_secret(ACTIONS_SECRET))
    elif dockerfile and ACTIONS_KEY not in dockerfile:
        yield Doubt("build step", "Server Actions", package, questions.actions_key(ACTIONS_SECRET))
