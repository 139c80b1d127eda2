"""Every command of colonnade in a page, a runbook or a hint parses."""

import ast
import re

import pytest

from colonnade.model.verbs import VERBS
from tests.docs.command_parser import complaint
from tests.docs.pages import BLOCK, INLINE_CODE, PAGES, ROOT, name

QUOTED = re.compile(r"`(colonnade [^`]+)`")
# In a block: at the start of a line, or after a prompt, a pipe, `&&`, `$(`, `until` or `try:`.
IN_BLOCK = re.compile(r"(?:^ *|\$ +|\| |&& |\$\(|until |try: )(colonnade (?!\S+ ─).+)", re.MULTILINE)
# In a message without backticks: a known verb anywhere, or any word where a hint names nothing but a command.
IN_MESSAGE = re.compile(
    rf"(?<![\w`/.-])colonnade (?:{'|'.join(VERBS)})\b.*|(?:^|(?<=: )|(?<=run ))colonnade [a-z-]+(?: -.*)?$",
    re.MULTILINE,
)
# Where such a message continues as a sentence. Any other sentence needs backticks around its command.
SENTENCE = re.compile(r"[,;:.](?:\s|$)| \(| (?:again|first|in|finishes|last|lists|makes|prints|shows)\b")


def commands_in_page(text):
    in_blocks = [command for _, block in BLOCK.findall(text) for command in IN_BLOCK.findall(block)]
    spans = [" ".join(span.split()) for span in INLINE_CODE.findall(BLOCK.sub("", text))]
    return in_blocks + [span for span in spans if span.startswith("colonnade ")]


def placeholder(field):
    return "-e NAME" if ast.unparse(field.value) == "options" else "VALUE"


def messages(node):
    """Strings other than docstrings, with placeholders for the fields of f-strings."""
    if isinstance(node, ast.JoinedStr):
        yield "".join(part.value if isinstance(part, ast.Constant) else placeholder(part) for part in node.values)
    elif isinstance(node, ast.Constant) and isinstance(node.value, str):
        yield node.value
    elif not (isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)):
        for child in ast.iter_child_nodes(node):
            yield from messages(child)


def commands_in_source(text):
    if not re.search(r"[\"'].*colonnade [a-z]", text):
        return []
    unquoted = [command for message in messages(ast.parse(text)) for command in IN_MESSAGE.findall(message)]
    quoted = [re.sub(r"\{[^}]*\}", "VALUE", command) for command in QUOTED.findall(text) if "\n" not in command]
    return quoted + [SENTENCE.split(command)[0] for command in unquoted]


def complaints(commands):
    assert len(commands) > 100
    return [f"{where}: {command}: {complaint(command)}" for where, command in commands if complaint(command)]


def test_commands_in_pages_parse():
    assert complaints([(name(page), command) for page in PAGES for command in commands_in_page(page.read_text())]) == []


def test_commands_in_hints_and_help_parse():
    files = (ROOT / "src").rglob("*.py")
    assert complaints([(name(file), line) for file in files for line in commands_in_source(file.read_text())]) == []


@pytest.mark.parametrize(
    "command",
    [
        "colonnade logs patroni",
        "colonnade statsu",
        "colonnade lab up -e lab",
        "colonnade backup make",
        "colonnade drill run -e lab",
        "colonnade status -o yaml",
        "colonnade explain balance.speed",
        "colonnade drain SERVER --now",
    ],
)
def test_a_wrong_command_is_found_wherever_it_is(command):
    assert complaint(command)
    assert commands_in_page(f"Run `{command}`.\n\n```\n$ {command}\n```\n") == [command, command]
    assert commands_in_source(f'raise UserError(name, "failed", "repair it, then: {command}")') == [command]
