"""An alert has a link that works in a mail, or the steps of its runbook. Its commands mean the site that sent it."""

import re
from dataclasses import replace

import pytest
import yaml

from colonnade.components.prometheus import RULES
from colonnade.components.prometheus.options import PrometheusOptions
from tests.sites import design_of, file_of, with_every_alert, with_options


def annotations(site):
    groups = yaml.safe_load(file_of(design_of(site), "a", RULES))["groups"]
    return {rule["alert"]: rule["annotations"] for group in groups for rule in group["rules"] if "alert" in rule}


def test_without_a_url_every_alert_carries_its_steps_as_plain_text():
    alerts = annotations(with_every_alert())
    assert "patronictl -c /etc/patroni/config.yml list" in alerts["NoPrimary"]["steps"]
    for name, alert in alerts.items():
        assert alert["runbook_url"] == f"docs/runbooks/{name}.md"
        assert alert["steps"].startswith("Look at:\n- ") and "\nDo:\n- " in alert["steps"]
        # Prometheus would read braces as a template.
        assert "](" not in alert["steps"] and "{{" not in alert["steps"]


def test_with_a_url_an_alert_only_links():
    site = with_options(with_every_alert(), PrometheusOptions(runbooks="https://wiki.example.com/runbooks"))
    alert = annotations(site)["NoPrimary"]
    assert alert["runbook_url"] == "https://wiki.example.com/runbooks/NoPrimary.md"
    assert "steps" not in alert


def in_environments(own, partner):
    site = with_every_alert()
    return replace(site, environment=own, partner=replace(site.partner, environment=partner))


def test_no_alert_of_the_lab_suggests_a_command_for_production():
    alerts = annotations(in_environments("lab-standby", "lab"))
    assert "`colonnade status -e lab-standby` says" in alerts["AddressMisrouted"]["description"]
    assert "`colonnade secrets set -e lab-standby NAME`" in alerts["AddressMisrouted"]["steps"]
    texts = " ".join(text for alert in alerts.values() for text in alert.values())
    commands = re.findall(r"(?<![=\w])(?<!inet )colonnade [a-z][^`&]*", texts)
    environments = {command: re.findall(r" -e (\S+)", command) for command in commands}
    assert {command: names for command, names in environments.items() if names not in (["lab"], ["lab-standby"])} == {}


@pytest.mark.parametrize(
    ("own", "partner", "takeover", "backups"),
    [
        ("standby", None, "take-over -e standby --lost", "backup list"),
        ("lab-paris", "lab", "take-over -e lab-paris --lost", "backup list -e lab"),
        pytest.param(None, "standby", "take-over --lost", "backup list -e standby", id="after a takeover"),
    ],
)
def test_a_standbys_alerts_tell_the_two_sites_apart(own, partner, takeover, backups):
    alerts = annotations(in_environments(own, partner))
    assert f"`colonnade {takeover}`" in alerts["PartnerDown"]["steps"]
    assert f"`colonnade {backups}`" in alerts["StandbyBehind"]["steps"]
    assert (f"`colonnade stand-by -e {own}`" if own else "`colonnade stand-by`") in alerts["NoStandby"]["steps"]


def test_an_alert_aims_only_commands_that_read_at_the_partner():
    """A standby's runbook that forgets `-e standby` would aim its command at the site that serves."""
    alerts = annotations(in_environments("lab-paris", "lab"))
    texts = " ".join(text for alert in alerts.values() for text in alert.values())
    at_partner = set(re.findall(r"`colonnade ([^`]*?) -e lab[ `]", texts))
    assert at_partner == {"status", "plan", "backup list"}
