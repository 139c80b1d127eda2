"""Seeds give lives that can be written down, replayed and shortened."""

from itertools import islice

import pytest

from tests.lab.life.generator import closing_steps, generate, possible, shorten
from tests.lab.life.model import Site
from tests.lab.life.steps import parse_steps


def life(seed, length=30, without=()):
    return list(islice(generate(seed, Site(frozenset(without))), length))


def test_a_seed_always_gives_the_same_life():
    assert life(1) == life(1) != life(2)


@pytest.mark.parametrize("seed", range(5))
def test_a_life_can_be_written_down_and_replayed(seed):
    steps = life(seed)
    assert possible(parse_steps("\n".join(map(str, steps))), Site()) == steps


def test_a_deploy_ships_other_code_than_the_live_code():
    steps = parse_steps("0 create\n1 deploy app=web version=0\n2 deploy app=web version=2\n3 deploy app=web version=2")
    assert [step.number for step in possible(steps, Site())] == [0, 2]


def test_a_life_can_leave_steps_and_interruptions_out():
    assert any(step.name == "deploy" for step in life(1)) and any(step.interrupt for step in life(1))
    assert not [step for step in life(1, without=("deploy", "bad-deploy")) if step.name == "deploy"]
    assert not any(step.interrupt for step in life(1, without=("interrupt",)))


def test_steps_that_cannot_happen_are_dropped():
    steps = parse_steps("0 create\n2 rollback app=web version=1\n3 crash server=a\n4 backup\n5 start")
    assert [step.number for step in possible(steps, Site())] == [0, 3, 5]


def test_a_failing_life_is_shortened_to_the_steps_that_it_needs():
    needed = ["0 create", "7 add-app app=blog", "19 deploy app=blog version=19", "30 rollback app=blog version=7"]
    lines = {number: f"{number} backup" for number in range(31)} | {int(line.split()[0]): line for line in needed}
    lines[12], tries = "12 set-secret", []

    def still_fails(steps):
        tries.append(steps)
        return any(step.name == "set-secret" for step in steps)

    shortened = shorten(parse_steps("\n".join(lines.values())), Site(), still_fails)
    assert list(map(str, shortened)) == [*needed[:2], "12 set-secret", *needed[2:]]
    assert len(tries) < len(lines), "each try takes minutes in the lab"


@pytest.mark.parametrize("seed", range(5))
def test_a_life_can_end_with_a_restore_after_any_step(seed):
    site = Site()
    for step in life(seed, 20):
        site = step.result(site)
        closing = list(closing_steps(site, step.number + 1))
        assert possible(closing, site) == closing and closing[-1].name == "restore"
