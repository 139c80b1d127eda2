"""When a server that has missed a release or settings stops running the app."""

import pytest

from colonnade.onhost.lib.live_record import Report
from colonnade.onhost.programs.app.missed_changes import Standing, Verdict, judge

OLD = Standing(Report("r1", "r1", 1), Report("s1", "s1", 1), has_workers=True)
NEW_RELEASE = OLD._replace(release=Report("r2", "r2", 2))
NEW_SETTINGS = OLD._replace(settings=Report("s2", "s2", 2))
NEW = NEW_RELEASE._replace(settings=NEW_SETTINGS.settings)
WEB_SERVER = Standing(OLD.release, Report(""), has_workers=False)

CASES = {
    # This server, the others, those of them that answer, and the verdict.
    "has no generation": (None, {"b": NEW}, "b", Verdict()),
    "is alone": (OLD, {}, "", Verdict()),
    "has what the others have": (NEW, {"b": NEW}, "b", Verdict()),
    "is ahead": (NEW, {"b": OLD}, "b", Verdict()),
    "has missed a release": (OLD, {"b": NEW_RELEASE}, "b", Verdict("release r2", holds=True)),
    "has missed settings": (OLD, {"b": NEW_SETTINGS}, "b", Verdict("new settings", holds=True)),
    "is a web server": (WEB_SERVER, {"b": NEW_SETTINGS}, "b", Verdict()),
    "is a web server without the release": (WEB_SERVER, {"b": NEW}, "b", Verdict("release r2", holds=True)),
    "has missed both": (OLD, {"b": NEW, "c": OLD}, "bc", Verdict("release r2 and new settings", holds=True)),
    "the current server is lost": (OLD, {"b": NEW_RELEASE, "c": OLD}, "c", Verdict("release r2")),
    "the current server has no workers": (
        OLD,
        {"b": NEW_RELEASE._replace(has_workers=False)},
        "b",
        Verdict("release r2"),
    ),
    "each has missed a part": (NEW_RELEASE, {"b": NEW_SETTINGS}, "b", Verdict("new settings")),
    "each has missed the other part": (NEW_SETTINGS, {"b": NEW_RELEASE}, "b", Verdict("release r2")),
}


@pytest.mark.parametrize(("here", "others", "serving", "verdict"), CASES.values(), ids=CASES.keys())
def test_a_server_that_is_behind_holds_the_app_only_while_a_current_server_serves(here, others, serving, verdict):
    assert judge(here, others, list(serving)) == verdict
