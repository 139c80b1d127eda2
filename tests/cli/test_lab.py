"""Commands of the lab that boot no machine work whatever the state of the secrets is. The lab itself is replaced."""

import pytest

from colonnade import lab
from colonnade.cli import lab as commands

SPEC = """name = "unset"
domain = "shop.example.com"

[servers]
all = { a = "203.0.113.2" }

[apps.web]
path = "."
command = "serve"
secrets = ["TOKEN"]
"""


@pytest.mark.parametrize("line", ["down", "ps", "stop a", "pause a", "cut a", "heal a"])
def test_a_secret_that_is_not_set_refuses_nothing(line, tmp_path, monkeypatch):
    (verb, *names), calls = line.split(), []
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))
    monkeypatch.setattr(commands, "obtain_root", lambda log: None)
    monkeypatch.setattr(lab, verb, lambda spec, *names, **_: calls.append((spec.site, spec.all[0].name, *names)) or ())
    (tmp_path / "colonnade.toml").write_text(SPEC)
    getattr(commands, verb)(*names, file=tmp_path / "colonnade.toml")
    assert calls == [("unset", "a", *([commands.log] if verb == "down" else names))]
