"""An alert has a link that works in a mail, or the steps of its runbook."""

from colonnade.components.prometheus.rules import rule_groups
from tests.sites import design_of, with_every_alert


def annotations(runbooks):
    groups = rule_groups(design_of(with_every_alert()).layout.rules, runbooks)
    return {rule["alert"]: rule["annotations"] for group in groups for rule in group["rules"] if "alert" in rule}


def test_without_a_url_every_alert_carries_its_steps_as_plain_text():
    alerts = annotations("docs/runbooks")
    assert "patronictl -c /etc/patroni/config.yml list" in alerts["NoPrimary"]["steps"]
    for name, alert in alerts.items():
        assert alert["runbook_url"] == f"docs/runbooks/{name}.md"
        assert alert["steps"].startswith("Look at:\n- ") and "\nDo:\n- " in alert["steps"]
        # Prometheus would read braces as a template.
        assert "](" not in alert["steps"] and "{{" not in alert["steps"]


def test_with_a_url_an_alert_only_links():
    alert = annotations("https://wiki.example.com/runbooks")["NoPrimary"]
    assert alert["runbook_url"] == "https://wiki.example.com/runbooks/NoPrimary.md"
    assert "steps" not in alert
