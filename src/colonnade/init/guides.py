"""The parts of a project's documentation that tell an operator what to do."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise
from typing import Literal

from markdown_it import MarkdownIt
from markdown_it.token import Token

DEPLOYMENT = re.compile(r"(?i)deploy|production|host(ing|ed)?\b|\bvps\b|heroku|dokku|going live")
INSTALLATION = re.compile(
    r"(?i)install|set.?up|setting up|docker|start|config|\brun|usage|requi|first|cron|proxy|admin"
)
OTHER_TOPIC = re.compile(
    r"(?i)contribut|develop|\bdev\b|\btest|change|release|upgrad|updating|migrating|blog|news\b|licen|\badr\b"
    r"|\blocal(ly)?\b|troubleshoot|\bfaq\b|backup|\bmac(os)?\b|windows|\bwsl|kubernetes|helm|\bk8s\b"
)
"""These three are searched in a file's path and the headings above a passage."""
BLOCKS = MarkdownIt().disable("inline")
UNDERLINE = re.compile(r"""(?m)^([~^*#"+])\1{3,}[ \t]*$""")
LINK = re.compile(r"""\[([^][]{1,80})\]\((https?://[^\s)]+)|`([^`<]{1,80})<(https?://[^\s>]+)>|(https?://[^\s)>"`]+)""")
TO_GUIDE = re.compile(r"(?i)\b(install\w*|deployment|deploying|self.?host\w*|setup|getting.started)\b")


@dataclass(frozen=True, slots=True)
class Passage:
    kind: Literal["prose", "code"]
    text: str
    source: str
    line: int
    is_of_deployment: bool
    """False: of an installation, which may be a developer's."""

    @property
    def place(self) -> str:
        return f"{self.source}:{self.line}"


def passages(source: str, text: str) -> Iterator[Passage]:
    """Yield paragraphs and blocks of code. reStructuredText is close enough to Markdown once its headings are."""
    tokens = BLOCKS.parse(UNDERLINE.sub("----", text) if source.endswith(".rst") else text)
    headings, title = dict[str, str](), None
    for before, token in pairwise((Token("", "", 0), *tokens)):
        if before.type == "heading_open":
            # The first heading of a README is the project's name.
            title = title or token
            own = "" if token is title and (before.tag, source[:6].upper()) == ("h1", "README") else token.content
            headings = {tag: words for tag, words in headings.items() if tag < before.tag} | {before.tag: own}
            continue
        # The innermost heading decides: "In production" may be below "Development".
        parts = [re.sub(r"[_/]", " ", part) for part in (source, *headings.values())]
        last = next((p for p in reversed(parts) if DEPLOYMENT.search(p) or OTHER_TOPIC.search(p)), "")
        is_of_deployment = bool(DEPLOYMENT.search(last)) and not OTHER_TOPIC.search(parts[0])
        if token.map and token.content and (is_of_deployment or (not last and any(map(INSTALLATION.search, parts)))):
            is_code = token.type in ("fence", "code_block")
            yield Passage("code" if is_code else "prose", token.content, source, token.map[0] + 1, is_of_deployment)


def outside_guides(readme: str, name: str) -> Iterator[str]:
    """Yield the addresses of the project's guides on the web. Its `name` tells them from the guides of its tools."""
    for match in LINK.finditer(readme):
        url = (match[2] or match[4] or match[5]).rstrip(".,").partition("?")[0].partition("#")[0]
        is_own = re.sub(r"[^a-z]", "", name.lower()) in re.sub(r"[^a-z]", "", url.lower())
        is_file = re.search(r"@|\.(svg|png|gif|git|sh|ya?ml)$|/(blob|tree|actions|issues)/", url)
        if is_own and not is_file and TO_GUIDE.search(match[0]):
            yield url
