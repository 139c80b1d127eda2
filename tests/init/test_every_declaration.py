"""One more declaration in a chosen file changes the spec or the account, also under a made-up name."""

import copy
import json
import random
import re
import string

import pytest

from colonnade.errors import UserError
from tests.init.projects import flask, initialised

SEED = 117
APP = flask("flask\ngunicorn")
START = "gunicorn app:app"
DOCKERFILE = f"FROM python:3.13 AS build\nFROM python:3.13\nCMD {START}\n"
COMPOSE = {
    "services": {
        "web": {
            "build": {"context": ".", "args": {"LEVEL": "1"}},
            "environment": {"COLOUR": "red"},
            "ports": [{"target": 8000}],
            "volumes": [{"type": "volume", "source": "logs", "target": "/app/logs"}],
            "healthcheck": {"test": "curl localhost:8000/up"},
        },
        "mail": {"build": {"context": "."}, "command": "python mail.py", "deploy": {"replicas": 2}, "environment": {}},
        "db": {"image": "postgres:17", "environment": {"POSTGRES_DB": "shop"}},
    },
    "volumes": {"logs": {}},
}
APP_JSON = {
    "env": {"COLOUR": {"value": "red"}},
    "addons": [{"plan": "heroku-postgresql", "options": {"version": "17"}}],
    "scripts": {"dokku": {"predeploy": "flask db upgrade"}},
    "formation": {"worker": {"quantity": 1}},
    "cron": [{"command": "python tidy.py", "schedule": "@daily"}],
}
KAMAL = {
    "servers": {"web": {"cmd": START}, "mail": {"cmd": "python mail.py"}},
    "builder": {"args": {"LEVEL": "1"}},
    "proxy": {"app_port": 8000, "healthcheck": {"path": "/up"}},
    "env": {"clear": {"COLOUR": "red"}, "secret": ["LICENCE"]},
    "accessories": {"db": {"image": "postgres:17"}},
}
FLY = {
    "build": {"args": {"LEVEL": "1"}},
    "env": {"COLOUR": "red"},
    "processes": {"app": START},
    "deploy": {"release_command": "flask db upgrade"},
    "http_service": {"internal_port": 8000, "checks": [{"path": "/up"}]},
    "checks": {"alive": {"path": "/up"}},
    "mounts": [{"destination": "/app/logs"}],
}
TREES = {"compose.yaml": COMPOSE, "app.json": APP_JSON, "config/deploy.yml": KAMAL, "fly.toml": FLY}
KNOWN_ELSEWHERE = ("path", "user", "hosts", "name", "command")
"""Keys that mean something at another place."""


def made_up(rng):
    return "".join(rng.choices(string.ascii_lowercase, k=9))


def tables(tree, keys=()):
    if isinstance(tree, dict):
        yield keys
    for key, inner in tree.items() if isinstance(tree, dict) else enumerate(tree):
        if isinstance(inner, dict | list):
            yield from tables(inner, (*keys, key))


def as_toml(value):
    if isinstance(value, dict):
        return "{" + ", ".join(f"{key} = {as_toml(inner)}" for key, inner in value.items()) + "}"
    return "[" + ", ".join(map(as_toml, value)) + "]" if isinstance(value, list) else json.dumps(value)


def text_of(name, tree):
    if name.endswith(".toml"):
        return "".join(f"{key} = {as_toml(value)}\n" for key, value in tree.items())
    return json.dumps(tree)


def seen(tmp_path, number, files):
    """Returns the spec and the account. A file that is refused has neither."""
    try:
        result = initialised(tmp_path / str(number) / "shop", files)
    except UserError as error:
        assert number != "before" and re.search(r":\d+$", error.where)
        return None
    return result.text, result.account


@pytest.mark.parametrize("source", [APP, {}], ids=["Python", "image"])
@pytest.mark.parametrize("name", TREES)
def test_a_key_in_each_table(tmp_path, name, source):
    rng = random.Random(f"{SEED} {name} {bool(source)}")
    files = source | {"Dockerfile": DOCKERFILE, name: text_of(name, TREES[name])}
    if name == "app.json":
        files["Procfile"] = f"web: {START}\nworker: python work.py\n"
    before = seen(tmp_path, "before", files)
    for number, keys in enumerate(tables(TREES[name])):
        table = tree = copy.deepcopy(TREES[name])
        for key in keys:
            table = table[key]
        value = rng.choice([made_up(rng), [made_up(rng)], {made_up(rng): made_up(rng)}])
        unused = [key for key in KNOWN_ELSEWHERE if key not in table]
        key = rng.choice(unused) if rng.random() < 0.25 else made_up(rng)
        table[key] = value
        assert seen(tmp_path, number, files | {name: text_of(name, tree)}) != before, (keys, key, value)


LINES = {
    "Procfile": (f"web: {START}\n", ["{word}: python {word}.py", "{word}", "\x1b[1m{word}: run", "release: {word}"]),
    # All other instructions take effect in the image.
    "Dockerfile": (
        DOCKERFILE,
        [
            *("ENV {WORD}=1", "ENV {WORD} a b", "{WORD} {word}", "VOLUME /{word}", "VOLUME {word}", "EXPOSE 81"),
            "HEALTHCHECK CMD {word}",
        ],
    ),
    "Aptfile": ("jq\n", ["{word}", ":repo:deb {word}"]),
    "prod.env": ("A=1\n", ["{WORD}=1", "{WORD}=", '{WORD}="open', "A=2"]),
}
BESIDE = {
    "Aptfile": {"Procfile": f"web: {START}"},
    "prod.env": {"Dockerfile": DOCKERFILE, "compose.yaml": "services: {web: {build: ., env_file: prod.env}}"},
}


@pytest.mark.parametrize("name", LINES)
def test_a_line_in_each_file(tmp_path, name):
    rng = random.Random(f"{SEED} {name}")
    text, lines = LINES[name]
    files = APP | BESIDE.get(name, {}) | {name: text}
    before = seen(tmp_path, "before", files)
    for number, line in enumerate(lines):
        word = made_up(rng)
        added = line.format(word=word, WORD=word.upper())
        assert seen(tmp_path, number, files | {name: f"{text}{added}\n"}) != before, added


def test_the_list_has_the_place_of_a_key_and_not_its_value(tmp_path):
    fly = '[[http_service.checks]]\npath = "/up"\nheaders = { Authorization = "hush" }\n'
    result = initialised(tmp_path, APP | {"fly.toml": fly})
    assert result.reason("http_service.checks[0].headers.Authorization") == "init does not read it"
    assert "hush" not in result.text + str(result.account)
