"""A short Dockerfile for an app of Node.js that has none."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from colonnade.init import questions
from colonnade.init.declarations import BuildArgument, Declaration, Doubt, FileRead, Key, NewFile
from colonnade.init.formats.deployment import Deployment
from colonnade.init.formats.heroku import APTFILE, read_aptfile, read_scripts
from colonnade.init.project.documents import as_table, as_text, read_document, read_text
from colonnade.init.project.manifests import OF_OTHERS, install_command
from colonnade.init.stacks.build_variables import with_compiled_variables
from colonnade.init.stacks.folder import Folder
from colonnade.init.stacks.node_frameworks import (
    ACTIONS_KEY,
    ACTIONS_SECRET,
    SVELTEKIT,
    VITE,
    Framework,
    find_framework,
    read_hashed_files,
    read_next,
    server_folder,
)

NODE = 24
"""The version with long-term support, for a project that names none."""
PREVIEW = re.compile(r"vite( (dev|serve|preview)\b.*| -.*)?")
"""Vite's own servers, which are not made for visitors."""
ARGUMENTS = "# Each name of build_args in the spec needs a line `ARG NAME` here."
HEAD = "# The app's image, from `colonnade init`. You can edit this file."
NOT_COPIED = (".git", "**/.env", "**/.env.*", ".envs", ".colonnade", "colonnade*.toml", "colonnade*.age")
GENERATED = ("**/node_modules", ".next", ".svelte-kit")
"""What npm and the frameworks leave in the project's folder during development."""


def read(deployment: Deployment, of_files: Sequence[Declaration]) -> tuple[str, list[Declaration]] | None:
    """Returns the framework and all declarations, if package.json, its framework or the Procfile starts an app."""
    root = deployment.root
    if not (root / "package.json").is_file():
        return None
    scripts = as_table(read_document(root / "package.json").get("scripts"))
    # Another tool may write the framework's output elsewhere, and a deploy fails without the folder of `static`.
    builds = any(re.search(r"\b(next|vite) build\b", as_text(script)) for script in scripts.values())
    framework = find_framework(root) if builds else None
    has_web = re.search(r"(?m)^web:.*\b(node|npm|npx|yarn|pnpm|bun)\b", deployment.text("Procfile"))
    own_start = [] if has_web else _own_start(root, scripts, framework)
    # Beside the manifest of another language, a package.json is for the front end.
    is_front_end = any((root / name).is_file() for name in OF_OTHERS if name != "package.json")
    if not has_web and (is_front_end or not (own_start or (framework and "build" in scripts))):
        return None
    declared = [
        *with_compiled_variables(root, framework, of_files),
        *read_aptfile(deployment),
        *read_scripts(deployment),
    ]
    lines = _dockerfile(root, framework, declared, None if has_web else own_start)
    declared = [FileRead(APTFILE, APTFILE) if _packages([item]) else item for item in declared]
    name = "colonnade.Dockerfile" if (root / "Dockerfile").exists() else "Dockerfile"
    declared += [NewFile(name, "\n".join((HEAD, *lines, ""))), Key("file", name, "init", "dockerfile", name)]
    declared.append(NewFile(".dockerignore", "\n".join((*NOT_COPIED, *GENERATED, ""))))
    # The project's own server may have the exported files in another folder, or at another URL.
    if framework and _build_script(scripts) and not (framework.exported_folder and (has_web or own_start)):
        declared += [*read_hashed_files(framework, root, "package.json"), *_review_adapter(framework)]
    if framework and framework.has_next_server:
        declared += read_next(framework, Folder(root, "."), "\n".join(lines))
    return framework.name if framework else "Node.js", declared


def _packages(declared: Sequence[Declaration]) -> list[str]:
    lists = (item.value for item in declared if isinstance(item, Key) and item.key == "packages")
    return [package for value in lists if isinstance(value, list) for package in value]


def _build_script(scripts: dict[str, Any]) -> str | None:
    return next((name for name in ("heroku-postbuild", "build") if name in scripts), None)


def _dockerfile(
    root: Path, framework: Framework | None, declared: Sequence[Declaration], own_start: list[str] | None
) -> list[str]:
    """Returns the lines of the Dockerfile. `own_start` is None if the Procfile starts the app."""
    package = read_document(root / "package.json")
    install, version = install_command(root), _version(root, package)
    tool, script = install.split()[0], _build_script(as_table(package.get("scripts")))
    names = [item.variable.name for item in declared if isinstance(item, BuildArgument)]
    arguments = [f"ARG {name}" for name in names]
    packages = " ".join(dict.fromkeys(_packages(declared)))
    tools = [f"RUN apt-get update && apt-get install -y --no-install-recommends {packages}"] if packages else []
    # The images of Node.js have npm and yarn.
    tools += [] if tool in ("npm", "yarn") else [f"RUN npm install --global {tool}"]
    lines = [f"FROM docker.io/library/node:{version} AS build", *tools, "WORKDIR /app", "COPY . .", f"RUN {install}"]
    lines += [ARGUMENTS, *arguments, *(_build(f"{tool} run {script}", framework) if script else [])]
    lines += ["", f"FROM docker.io/library/node:{version}-slim"]
    if framework and framework.exported_folder and own_start == []:
        lines += _file_server(framework.exported_folder, has_one_page=_has_one_page(framework))
    else:
        lines += [*tools, "ENV NODE_ENV=production PATH=/app/node_modules/.bin:$PATH"]
        lines += ["WORKDIR /app", "COPY --from=build /app ."]
        lines += [] if own_start is None else [f"CMD {json.dumps(own_start or _framework_start(framework))}"]
    # The last stage keeps the values, for code that runs later.
    return [*lines, *arguments, *(f"ENV {name}=${name}" for name in names)]


def _own_start(root: Path, scripts: dict[str, Any], framework: Framework | None) -> list[str]:
    """Returns the words of the command that `npm start` stands for; none if it does not serve the project's build."""
    start = as_text(scripts.get("start")) or ("node server.js" if (root / "server.js").is_file() else "")
    is_exported = framework and framework.exported_folder
    if not start or (framework and PREVIEW.fullmatch(start)) or (is_exported and start == "next start"):
        return []
    # Without npm in between, the program itself gets SIGTERM.
    is_plain = re.fullmatch(r"node [\w ./=-]+|next start", start) and "prestart" not in scripts
    return start.split() if is_plain else ["npm", "start"]


def _framework_start(framework: Framework | None) -> list[str]:
    if framework and framework.name == SVELTEKIT:
        return ["node", server_folder(framework.config)]
    return ["next", "start"]


def _build(command: str, framework: Framework | None) -> list[str]:
    """Returns the lines that run the build's command."""
    if framework and framework.has_next_server:
        output = framework.hashed_folder.removesuffix("/static")
        return [
            "# With the same key in each build, an open tab can call its Server Actions after a deploy.",
            f"RUN --mount=type=secret,id={ACTIONS_SECRET},required=true \\",
            # Next.js takes base64 of 16, 24 or 32 bytes. This gives it 24 bytes for any value of the secret.
            f"    {ACTIONS_KEY}=$(sha256sum </run/secrets/{ACTIONS_SECRET} | cut -c 1-32) \\",
            f"    {command} && rm -rf {output}/cache",
        ]
    if framework and "adapter-auto" in framework.config:
        return ["# With this variable, adapter-auto builds a server for Node.js.", f"RUN GCP_BUILDPACKS=1 {command}"]
    return [f"RUN {command}"]


def _has_one_page(framework: Framework) -> bool:
    """Returns whether the browser makes all pages from index.html. Other exports have a file for each page."""
    return framework.name == VITE or bool(re.search(r"fallback\s*:\s*.index\.html", framework.config))


def _file_server(folder: str, *, has_one_page: bool) -> list[str]:
    """Returns the lines that serve a folder. With `has_one_page`, an unknown path answers with the front page."""
    words = ["serve", *(["--single"] if has_one_page else []), "--no-clipboard", "--no-request-logging", folder]
    return [
        "RUN npm install --global serve@14",
        "ENV NODE_ENV=production NO_UPDATE_CHECK=1",
        "WORKDIR /app",
        f"COPY --from=build /app/{folder} {folder}",
        f"CMD {json.dumps(words)}",
    ]


def _review_adapter(framework: Framework) -> Iterator[Doubt]:
    """Yields a question about an adapter of SvelteKit that builds for one provider."""
    adapter = re.search(r"@sveltejs/adapter-(?!auto|node|static)[\w-]+", framework.config)
    if adapter and not re.search("adapter-(auto|node|static)", framework.config):
        yield Doubt("setting", adapter[0], framework.config_file, questions.OTHER_ADAPTER)


def _version(root: Path, package: dict[str, object]) -> int:
    """Returns the major version that the project names. For a range such as `>=18`, that is at least NODE."""
    engine = as_text(as_table(package.get("engines")).get("node"))
    for text in (read_text(root / ".nvmrc"), read_text(root / ".node-version"), engine):
        if majors := [int(number) for number in re.findall(r"(?<![\d.])\d+", re.sub(r"<\s*[\d.]+", "", text))]:
            return max(*majors, NODE) if ">" in text and "<" not in text else max(majors)
    return NODE
