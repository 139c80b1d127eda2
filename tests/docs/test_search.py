"""The search of the built manual, run by its own script in Chromium, finds the pages for users."""

from __future__ import annotations

import fcntl
import json
import subprocess

import pytest

from tests.docs.pages import ROOT
from tests.observe.dashboard.pages import ARGUMENTS, CHROMIUM

pytestmark = pytest.mark.browser

SITE = ROOT / "build/docs/site"
MISSING_LIBRARY = "troubleshooting/#a-system-library-is-missing-cannot-open-shared-object-file"
ANSWERS = {
    "read only database user": "read-only-sql/#give-an-analyst-or-a-bi-tool-read-only-sql",
    "metabase": "read-only-sql/#give-an-analyst-or-a-bi-tool-read-only-sql",
    "how much does it cost": "sizing/#what-a-site-costs",
    "pricing": "sizing/#what-a-site-costs",
    "delete everything": "delete-a-site/#delete-everything",
    "destroy": "delete-a-site/#delete-everything",
    "change domain": "domains/#change-the-domain",
    "pg:pull": "data/#pull-the-database-to-your-laptop",
    "copy database to my laptop": "data/#pull-the-database-to-your-laptop",
    "lost key": "disasters/#the-only-key-is-lost",
    "why is my page slow": "down-or-slow/#find-out-why-a-page-is-slow",
    "rename server": "scale/#rename-a-server",
    "system library": "apps/#install-debian-packages",
    "restore one table": "backups/#get-rows-back",
    "larger server": "sizing/#resize-a-server",
    "upgrade postgres": "next-debian/",
    "long script": "run-commands/#run-a-long-script",
    "staging": "data/#copy-the-data-to-a-staging-site",
    "out of memory": "apps/#limit-memory",
    "python security update": "python/#upgrade-python-or-install-its-security-updates",
    "upgrade python": "python/#upgrade-python-or-install-its-security-updates",
    "pdf missing library": MISSING_LIBRARY,
    "weasyprint": MISSING_LIBRARY,
    "cannot open shared object file": MISSING_LIBRARY,
    "export yesterday's backup": "data/#export-yesterdays-backup",
    "without real email addresses": "data/#anonymise-the-copy-on-your-laptop",
    "translations not showing": "troubleshooting/#translations-are-not-showing",
    "remove staging environment": "delete-a-site/#remove-a-staging-environment",
    "scheduled job did not run": "background-jobs/#a-scheduled-job-did-not-run-or-has-failed",
    "laptop stolen": "disasters/#the-only-operators-laptop-is-stolen",
    "backup": "backups/",
    "failover": "failover/",
}
"""By query: a section that must be among the first three results."""
TOPICS = ("failover", "secrets", "releases", "standby", "tests", "valkey", "monitoring")
"""Words from the headings of the design notes, the changelog and the pages for contributors."""
FOR_DEVELOPERS = ("CHANGELOG", "CONTRIBUTING", "docs/contributing/", "docs/design/")
# The messages that the site's search box exchanges with its worker: 0 loads the index, and 2 is a query.
SEARCH = """async ([script, index, queries]) => {
    const worker = new Worker(URL.createObjectURL(new Blob([script])));
    const send = (type, data) => new Promise((resolve) => {
        worker.onmessage = (answer) => resolve(answer.data.data);
        worker.postMessage({ type, data });
    });
    await send(0, JSON.parse(index));
    const results = {};
    for (const input of queries) results[input] = (await send(2, { input })).items.map((item) => item.id);
    return results;
}"""


@pytest.fixture(scope="module")
def results() -> dict[str, list[str]]:
    """Build the manual, and return the first ten results of each query."""
    from playwright.sync_api import sync_playwright

    # Several processes of pytest may each build the same folder.
    with (ROOT / "Makefile").open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        subprocess.run(["make", "docs"], cwd=ROOT, check=True)
        (worker,) = SITE.glob("assets/javascripts/workers/search.*.js")
        script, index = worker.read_text(), (SITE / "search.json").read_text()
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=CHROMIUM, args=ARGUMENTS)
        numbers = browser.new_page().evaluate(SEARCH, [script, index, [*ANSWERS, *TOPICS]])
        browser.close()
    sections = json.loads(index)["items"]
    return {query: [sections[number]["location"] for number in numbers[query]] for query in numbers}


@pytest.mark.parametrize("query", ANSWERS)
def test_a_task_finds_its_section(results: dict[str, list[str]], query: str) -> None:
    assert f"docs/{ANSWERS[query]}" in results[query][:3]


@pytest.mark.parametrize("query", ["backup", "failover"])
def test_a_guide_comes_before_the_runbooks(results: dict[str, list[str]], query: str) -> None:
    assert not results[query][0].startswith("docs/runbooks/")


@pytest.mark.parametrize("query", TOPICS)
def test_a_topic_finds_only_pages_for_users(results: dict[str, list[str]], query: str) -> None:
    assert results[query]
    assert [location for location in results[query] if location.startswith(FOR_DEVELOPERS)] == []
