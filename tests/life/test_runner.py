"""A life fails for a single failed request, and goes on with its next step."""

import pytest

from tests.lab.life import load, observer
from tests.lab.life.lives import live
from tests.lab.life.runner import Life
from tests.lab.life.shell import Ended, Shell
from tests.lab.life.steps import parse_steps
from tests.life.played import model_after


def without_machines(monkeypatch, request, run):
    for place, fakes in {
        load: {"request": request, "PAUSE": 60},
        observer: {"request": request, "PAUSE": 0},
        observer.Observer: dict.fromkeys(("stored", "_read_status"), lambda _: {}),
        Shell: {"run": run, "find_machines": lambda _: None},
        Life: dict.fromkeys(("_check", "_remember"), lambda *_: None),
    }.items():
        for name, fake in fakes.items():
            monkeypatch.setattr(place, name, fake)


@pytest.mark.parametrize(
    ("line", "moment", "broken"),
    [
        ("1 restart app=web", "during", "requests"),
        ("1 restart app=web", "after", "serves"),
        ("1 restore to=0", "during", ""),
        ("1 restore to=0", "after", "serves"),
        ("1 remove-app app=shop", "during", "requests"),
        ("1 crash server=a", "after", ""),
    ],
)
def test_one_failed_request_fails_a_step_that_promises_none(line, moment, broken, tmp_path, monkeypatch):
    life, failing = Life(Shell(tmp_path, {"a": ""}), model_after()), []

    def request(_, app, method, page):
        return failing.pop() if failing else (200, "0" if page.startswith("static") else f"{app} 0")

    def run(shell, command, *_):
        if command.startswith("colonnade") and len(life.steps) == 1:
            failing.append((503, ""))
            if moment == "during":
                life.load.write(shell, "web", "rows")
        return Ended(0, "", "")

    without_machines(monkeypatch, request, run)
    steps = parse_steps(f"{line}\n2 backup")
    if broken:
        with pytest.raises(observer.Violation, match=f"^{line}: \n{broken}: .*503") as failure:
            live(life, steps, "a tour", go_on=True)
        assert failure.value.invariants == {line}
    else:
        live(life, steps, "a tour")
    assert life.steps == steps


def test_a_life_that_is_cut_off_goes_on_with_the_command_that_had_not_ended(tmp_path, monkeypatch):
    commands = []

    def run(_, command, *__):
        commands.append(command)
        if command.startswith("colonnade deploy") and commands.count(command) == 1:
            raise KeyboardInterrupt
        return Ended(0, "", "")

    def request(_, app, method, page):
        version = 1 if app == "blog" else 0
        return 200, str(version) if page.startswith("static") else f"{app} {version}"

    without_machines(monkeypatch, request, run)
    steps = parse_steps("1 add-app app=blog")
    with pytest.raises(KeyboardInterrupt):
        live(Life(Shell(tmp_path, {"a": ""}), model_after()), steps, "a tour")
    life = Life.resume(tmp_path)
    assert (life.steps, life.site) == ([], model_after())
    live(life, steps, "a tour")
    script = steps[0].script(model_after())
    assert commands == [*script.before, script.command, *script.after, *script.after]
    assert (life.site, (tmp_path / "life.steps").read_text()) == (model_after(str(steps[0])), f"{steps[0]}\n")
