"""What the spec expects of an image, and what its Dockerfile gives to everybody who reads it."""

from __future__ import annotations

import re
from pathlib import Path, PurePosixPath

from colonnade.init.account import Risk
from colonnade.init.dockerfile import image_values
from colonnade.init.documents import read_text
from colonnade.init.found_app import FoundApp
from colonnade.init.start_scripts import script_of

LABEL = re.compile(r"(?i)^TARGET|^BUILD|VERSION|COMMIT|SHA|HASH|DATE|REVISION|REF$|TAG|BRANCH")
"""Build arguments that the engine sets, or that only describe the image."""
NODE = re.compile(r"(?i)\b((npm|yarn|pnpm|bun|deno) |precompile|mvnw?\b|gradlew?\b|make )")
"""What may build a front end."""
PASSWORD = re.compile(r"(^|_)(PASSWORD|PASSWD|PASS|PWD|SECRET|TOKEN)$")


def ask_about_contents(app: FoundApp, root: Path) -> None:
    source = str(PurePosixPath(app.path, str(app.image["dockerfile"])))
    text = re.sub(r"\\\n", " ", read_text(root / source))
    _ask_about_arguments(app, text, source)
    for path in _copied(text):
        # The start of a path with a variable or a pattern is its folder.
        if not (root / app.path / re.sub(r"[^/]*[$*?\[].*", "", path).lstrip("/")).exists():
            question = "the Dockerfile copies it, and the project lacks it. What makes it? Run that first, or set image"
            app.account.declare("build step", path, source).ask(question, Risk.FAILURE)
    if not NODE.search(text):
        _ask_about_front_ends(app, root)
    for name, value in image_values(app, root).items():
        if value and "$" not in value and PASSWORD.search(name) and name not in (*app.env, *app.secrets):
            question = "the image has a value, which is public. Does it protect something? Then add it to secrets"
            app.account.declare("variable", name, source).ask(question, Risk.EXPOSURE)
    for key, command in app.commands.items():
        program = command.partition(" ")[0]
        if re.fullmatch(r"/[\w.-]+", program) and program[1:] not in text and not re.search(r"COPY .* /\s", text):
            question = f"the Dockerfile does not name {program}. Does the image have it? If not, change {key}"
            app.account.declare("process", key, source).ask(question, Risk.FAILURE)
    # npx would download it, and a stage for production often lacks both the program and its schema.
    if "migrate" in app.conventions and app.keys["migrate"].startswith("npx ") and "--from=" in text:
        question = "no step of the image runs Prisma. Does it have that program and the schema? If not, change migrate"
        if not re.search(r"prisma\S* migrate", text + script_of(text, [root / app.path, root])):
            app.account.declare("build step", "migrate", source).ask(question, Risk.FAILURE)


def _ask_about_front_ends(app: FoundApp, root: Path) -> None:
    """Ask about front ends that the Dockerfile does not build. The project's CI may build them before the image."""
    for path in (path for depth in ("", "*/") for path in (root / app.path).glob(f"{depth}package.json")):
        if re.search(r'"build"\s*:', read_text(path)) and not path.parent.name.startswith(("doc", "website")):
            question = "the Dockerfile does not run it. Does the app need its files? Then run it before each deploy"
            app.account.declare("build step", "build", path.relative_to(root).as_posix()).ask(question, Risk.FAILURE)


def _copied(text: str) -> list[str]:
    """Return what COPY takes from the project."""
    arguments = re.findall(r"(?m)^COPY(?!.*(?:--from|<<))(?: +--\S+)* +(.*)", text)
    return list(
        dict.fromkeys(path for words in arguments for path in re.sub(r'^\[|["\],]+(?=\s|$)|"', "", words).split()[:-1])
    )


def _ask_about_arguments(app: FoundApp, text: str, source: str) -> None:
    """Ask about build arguments without a default, which the project's own build may pass.

    A version also selects what is downloaded.
    """
    known = {entry.name for entry in app.account.entries} | {f"ARG {n}" for n in re.findall(r"ARG\s+(\w+)=", text)}
    names = (name for name in re.findall(r"(?m)^\s*ARG\s+(\w+)\s*$", text) if f"ARG {name}" not in known)
    downloads = re.findall(r"\$\{?(?!TARGET|BUILD)(\w+)", " ".join(re.findall(r"(?m)^RUN .*https?://.*", text)))
    if needed := [name for name in dict.fromkeys(names) if name in downloads or not LABEL.search(name)]:
        question = f"the build gets no value for {', '.join(needed)}. Does it need one in build_args?"
        app.account.declare("build step", "ARG", source).ask(question)
