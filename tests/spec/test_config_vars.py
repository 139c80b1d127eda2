"""`.env` files and the output of `heroku config`, as people save them."""

import json

import pytest

from colonnade.errors import UserError
from colonnade.spec.secrets.config_vars import read_values

VALUES = {"TOKEN": "a#b=c", "FROM": "Shop: <a@example.com>"}
TABLE = "TOKEN: a#b=c\nFROM:  Shop: <a@example.com>\n"
DOTENV = "TOKEN=a#b=c\nFROM='Shop: <a@example.com>'\n"


@pytest.mark.parametrize(
    "text",
    [
        DOTENV,
        '# mail\n\nexport TOKEN = a#b=c  # since May\n  FROM="Shop: <a@example.com>" # $TOKEN\nTOKEN=a#b=c',
        f"```sh\n$ heroku config -s\n \u203a   Warning: heroku update available.\n{DOTENV}```\n",
        TABLE,
        f"=== shop Config Vars\n\n{TABLE}\n",
        f"me@laptop shop % heroku config\n\x1b[2m=== \x1b[22m\x1b[1mshop Config Vars\x1b[22m\n{TABLE}",
        f"===\u00a0shop\u00a0Config\u00a0Vars\n{TABLE}",
        json.dumps(VALUES, indent=2),
    ],
)
def test_each_form_gives_the_same_values(text):
    assert read_values(text, ".env") == VALUES


@pytest.mark.parametrize(
    ("line", "value"),
    [
        ("KEY=pa$word", "pa$word"),
        ("KEY='${HOME} $KEY # x'", "${HOME} $KEY # x"),
        (r"KEY='a\b'  # c\\d", r"a\b"),
        (r'''KEY="it's \$KEY\! \` \\\$ \\n \"\nend"''', "it's $KEY! ` \\$ \\n \"\nend"),
        ('KEY="-----BEGIN\nabc==\n-----END"', "-----BEGIN\nabc==\n-----END"),
        ("KEY=", ""),
        ('=== shop Config Vars\nKEY: "a" # b ${C}', '"a" # b ${C}'),
    ],
)
def test_a_value_is_read_exactly(line, value):
    assert read_values(line, ".env") == {"KEY": value}


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("A=1\n\nKEY=s3cret${A}", ".env:3: KEY: some programs replace"),
        ('A=1\nKEY="s3cret$A"', ".env:2: KEY: some programs replace"),
        ("KEY=$(cat s3cret)", ".env:1: KEY: some programs replace"),
        ("KEY=s3cret\nKEY=b", ".env:2: KEY is defined twice"),
        ('A=1\nKEY="s3cret\nB=2', ".env:2: expected NAME=value"),
        ("KEY=-----BEGIN\ns3cret\n", ".env:2: expected NAME=value"),
        ("KEY=-----BEGIN\ns3cret/+==\n", ".env:2: a name must"),
        ("KEY=\u201cs3cret\u201d", ".env:1: KEY: the value begins with a curly quote"),
        ("KEY\u200b=s3cret", ".env:1: a name has an invisible character"),
        ("=== shop Config Vars\nKEY: -----BEGIN\ns3cret\n", ".env:3: expected NAME: value"),
        ("KEY=s3cret\n=== shop Config Vars\nA: 1\n", ".env:1: expected NAME: value"),
        ('KEY: "s3cret"', ".env:1: KEY: the quotes"),
        ('{"KEY": ["s3cret"]}', "KEY: expected a text"),
        ('{"KEY": "s3cret\\u0000"}', "zero byte"),
        ('{"KEY": "s3cret"', ".env:1: not JSON"),
        (r"KEY='\\s3cret\scans'", ".env:1: KEY: some programs read two backslashes"),
        pytest.param('{"KEY": ' + "[" * 3000 + "]" * 3000 + "}", "expected", id="deep"),
        pytest.param('{"KEY": ' + "1" * 5000 + "}", "KEY: expected a text", id="long number"),
        ("# nothing\n", "there are no variables"),
    ],
)
def test_a_doubt_is_an_error_without_the_value(text, problem):
    with pytest.raises(UserError, match=problem) as caught:
        read_values(text, ".env")
    assert "s3cret" not in str(caught.value)
