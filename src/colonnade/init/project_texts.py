"""The texts in which a project tells what it needs: guides, templates, deployment files and code."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import islice
from pathlib import Path

from colonnade.errors import UserError
from colonnade.init.deployment_files import FOR_DEVELOPERS
from colonnade.init.documents import read_text
from colonnade.init.guides import Passage, passages
from colonnade.init.sources import MOST, MOST_FOLDERS, SKIPPED
from colonnade.operations.deploy.build.app_servers import SITE_SETTINGS
from colonnade.operations.deploy.build.ignore import is_environment

Texts = dict[str, str]
"""By the path from the project's folder, the nearest first."""
GUIDE = re.compile(
    r"(?i)README(\.\w+)?"
    r"|(?=.*(install|deploy|config|docker|host|environment|setup|production|start|admin.guide)).*\.(mdx?|rst|adoc)"
)
PAGE = re.compile(r"(?i)((.*/)?(docs?|documentation|wiki|guides?)/.*|[^/]*)\.(mdx?|rst)")
"""It is a guide too if a heading says so."""
TEMPLATE = re.compile(
    r"(?i)(config/|(.*/)?(?=[^/]*(env|conf|setting|secret|\.ini)))"
    r"(?=[^/]*[._-](example|sample|template|tmpl|dist)\b|\.?(example|sample)[._-])(?!.*\.(mdx?|rst|html|png)$)[^/]*"
    r"|config/\w+\.env"
)
CODE = re.compile(
    r"(?!.*[._](spec|min|d)\.).*(\.(py|rb|go|rs|php|exs?|[cm]?[jt]s|java|kt|cs|prisma|properties)|routes/.*\.[jt]sx)"
)
DOCKERFILE = re.compile(r"(?i)(docker|container)file")
CONFIGURATION = re.compile(r"(.*/)?((config(uration)?/|application)[^/]*\.(ya?ml|toml|properties)|appsettings\.json)")
NOT_SHIPPED = {*SKIPPED, "vendor", "deps", "spec", "dist", "target", "__tests__", "static", "public", "wwwroot"} - {
    "docs",
    "migrations",
}
MIGRATION = re.compile(r"(^|/)migrations/")
NOT_FOR_OPERATORS = re.compile(r"(?i)contribut|develop|\btest|change|release|upgrad|migrat|blog|news|licen|example\w*/")
"""Of a guide's path."""
TOOL = re.compile(
    r"(?i)(^|/)(scripts?|tools|bin|build|cli|commands?|tasks|install|setup|seeds?|generate)[/.]|\.config\.|gulpfile"
)
OWN_VARIABLES = (".env", ".env.production", ".env.prod")
HEADING = re.compile(r"(?m)^(?=#{2,4} )")
MOST_GUIDES = 100
LONGEST_GUIDE = 200_000
LONGEST_LINE = 1000


@dataclass(frozen=True, slots=True)
class ProjectTexts:
    guides: Texts
    templates: Texts
    """Such as `.env.example` and `config.sample.yml`."""
    deployment: Texts
    code: Texts
    """Without lines of comments."""
    schema: Texts
    """SQL files and migrations."""
    passages: list[Passage]
    """Of the guides; those on deployment first."""

    @property
    def served(self) -> Texts:
        """Return the code without tools, which no worker runs."""
        return {source: text for source, text in self.code.items() if not TOOL.search(source)}

    @property
    def instructions(self) -> Texts:
        """Return all that is written for operators."""
        return self.guides | self.templates | self.deployment


def read_project(root: Path, deployment_files: list[str]) -> ProjectTexts:
    paths = sorted(_paths(root), key=lambda path: (path.count("/"), path))
    schema = [path for path in paths if path.endswith(".sql") or (MIGRATION.search(path) and CODE.fullmatch(path))]
    paths = [path for path in paths if not MIGRATION.search(path)]
    pages = [p for p in paths if (GUIDE.fullmatch(p) or PAGE.fullmatch(p)) and not NOT_FOR_OPERATORS.search(p)]
    pages = sorted(pages, key=lambda path: not GUIDE.fullmatch(path))[:MOST_GUIDES]
    prose = {path: _text(root / path) for path in pages}
    parts = [passage for path in pages for passage in passages(path, prose[path][:LONGEST_GUIDE])]
    of_deployment = {passage.source for passage in parts if passage.is_of_deployment or "services:" in passage.text}
    guides = [path for path in pages if GUIDE.fullmatch(path) or path in of_deployment]
    templates = [path for path in paths if TEMPLATE.fullmatch(path)]
    shipped = (path for path in paths if not re.search(r"(^|/)docs?/", path) and not path.endswith(SITE_SETTINGS))
    code = [path for path in shipped if CODE.fullmatch(path) or CONFIGURATION.fullmatch(path)]
    # The values of these are secret.
    names = {name: "\n".join(re.findall(r"(?m)^(?:export )?\w+=", _text(root / name))) for name in OWN_VARIABLES}
    return ProjectTexts(
        {path: _for_operators(prose[path]) for path in guides} | names,
        {path: _text(root / path) for path in templates[:MOST_GUIDES]},
        {path: _text(root / path) for path in deployment_files[:MOST_GUIDES] if not FOR_DEVELOPERS.search(path)},
        {path: re.sub(r"(?m)^[ \t]*(#(?!\[)|//|\*).*", "", _text(root / path)) for path in code[:MOST]},
        {path: _text(root / path) for path in schema[:MOST]},
        sorted(
            (p for p in parts if p.source in guides),
            key=lambda p: (not GUIDE.fullmatch(p.source), not p.is_of_deployment),
        ),
    )


def first_source(pattern: re.Pattern[str], texts: Texts) -> str | None:
    return next((source for source, text in texts.items() if pattern.search(text)), None)


def _paths(root: Path) -> Iterator[str]:
    for folder, folders, names in islice(os.walk(root), MOST_FOLDERS):
        folders[:] = [
            n for n in folders if n not in NOT_SHIPPED and n[0] != "." and not is_environment(Path(folder, n))
        ]
        relative = Path(folder).relative_to(root)
        yield from (path for name in names if not _is_for_developers(path := (relative / name).as_posix()))


def _is_for_developers(path: str) -> bool:
    """Return whether the path is only for developers. In code other than settings, `local` is the server's own disk."""
    is_code = CODE.fullmatch(path) and not re.search(r"(?i)conf|setting|env", path)
    return bool(FOR_DEVELOPERS.search(path.replace("local", "disk") if is_code else path))


def _text(path: Path) -> str:
    """Read a file without its long lines, which programs write. A file that is too large or no text is empty."""
    try:
        return "\n".join(line if len(line) <= LONGEST_LINE else "" for line in read_text(path).split("\n"))
    except UserError:
        return ""


def _for_operators(guide: str) -> str:
    first, *sections = HEADING.split(guide)
    return first + "".join(text for text in sections if not re.match(r"(?i)#+ .*(contribut|develop|\btest)", text))
