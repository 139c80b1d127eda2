"""The names of an app's units, in both directions."""

from __future__ import annotations

import re

import pytest

from colonnade.onhost.lib import unit_names
from colonnade.onhost.lib.unit_names import AppUnit, first_name, is_worker, parse_unit, template_name

UNITS = {
    "colonnade-web@.service": AppUnit("web", instance=""),
    "colonnade-web@12b.service": AppUnit("web", instance="12b"),
    "colonnade-my_shop-mail_queue@2c.service": AppUnit("my_shop", "mail_queue", "2c"),
    "colonnade-web-bot@1b-run.service": AppUnit("web", "bot", "1b-run"),
    "colonnade-web-report.service": AppUnit("web", "report"),
    "colonnade-web-detached-0a1b2c.service": unit_names.detached_unit("web", "0a1b2c"),
}


@pytest.mark.parametrize(("name", "unit"), UNITS.items())
def test_a_name_is_parsed_as_it_was_formatted(name, unit):
    assert unit.service == name
    assert parse_unit(name) == parse_unit(unit.stem) == parse_unit(unit.timer) == unit


def test_kinds_and_numbers():
    assert [unit.is_worker for unit in UNITS.values()] == [True, True, False, False, False, False]
    assert [unit.is_process for unit in UNITS.values()] == [False, False, True, True, False, False]
    assert [unit.number for unit in UNITS.values()] == [0, 12, 2, 1, 0, 0]


@pytest.mark.parametrize("name", ["valkey-server@web.service", "colonnade-web@1.service.colonnade-new", ""])
def test_another_name_has_no_parts(name):
    assert parse_unit(name) == AppUnit("")


def test_an_app_does_not_own_the_workers_of_an_app_with_a_longer_name():
    assert [
        name for name in ("colonnade-web@1", "colonnade-web2@1", "colonnade-web-q@1") if is_worker("web", name)
    ] == ["colonnade-web@1"]


def test_all_generations_of_a_process_have_one_first_name_and_one_template():
    assert first_name("colonnade-web-bot@1c-run.service") == "colonnade-web-bot@1.service"
    assert template_name("colonnade-web-bot@1c.service") == "colonnade-web-bot@.service"
    assert template_name("colonnade-web-report.timer") == "colonnade-web-report.timer"


@pytest.mark.parametrize(
    ("pattern", "instance"),
    [(unit_names.ANY_WORKER, "12b"), (unit_names.ANY_PROCESS, "2c"), (unit_names.ANY_SUPERVISED, "1b-run")],
)
def test_each_pattern_of_the_alerts_matches_one_kind(pattern, instance):
    assert [unit.instance for name, unit in UNITS.items() if re.fullmatch(pattern, name)] == [instance]
