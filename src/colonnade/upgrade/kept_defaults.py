"""The defaults of the first releases, which a site has kept without a key until 0.8.0. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from colonnade.model.app import VAR_TMP, App
from colonnade.model.rules import SCRAPE_SECONDS
from colonnade.model.upgrade import DefaultChange
from colonnade.upgrade.old_site import OldSite
from colonnade.upgrade.steps.survey import OlderApp


def process_defaults(old: OldSite) -> Iterator[DefaultChange]:
    """Before 0.4, a process started after its predecessor had ended, and could exit whenever it liked."""
    for app in old.site.apps:
        reports = _reports(old, app)
        older = {name for report in reports.values() for name in report["processes"]}
        for process in (process for process in app.processes if process.name in older and not process.once):
            table = f"apps.{app.spec_name}.processes.{process.name}"
            listens = ", ".join(name for name, report in reports.items() if process.name in report["listening"])
            exits = ", ".join(name for name, report in reports.items() if process.name in report["exiting"])
            yield DefaultChange(
                f"{table}.overlap",
                "a new copy starts while the old copy finishes",
                old="false",
                new="true",
                harm=f"the process listens on a port on {listens}, which a second copy needs too" if listens else "",
            )
            yield DefaultChange(
                f"{table}.settle",
                f"a deploy fails unless the process stays up for {process.settle} s",
                old="0",
                new=str(process.settle),
                harm=f"the process exits again and again on {exits}" if exits else "",
            )


def var_tmp(old: OldSite) -> Iterator[DefaultChange]:
    """Before 0.4, an app's /var/tmp was on the disk."""
    for app in old.site.apps:
        if _reports(old, app) and app.tmp_size is None and not app.asks_for_var_tmp:
            text = f"{VAR_TMP} is in memory, and each temporary folder holds a quarter of the memory at most"
            yield DefaultChange(f"apps.{app.spec_name}.env.TMPDIR", text, old=f'"{VAR_TMP}"')


def scrape_interval(old: OldSite) -> Iterator[DefaultChange]:
    """Before 0.5, the monitors scraped every 10 s."""
    if any(survey["scrapes_every_10_seconds"] for survey in old.surveys.values()):
        yield DefaultChange(
            "monitor.scrapes",
            f"the monitors scrape every {SCRAPE_SECONDS} s instead of 10 s. Your own queries need windows of 1m or "
            "more, and a critical alert can come 30 s later",
        )


def _reports(old: OldSite, app: App) -> dict[str, OlderApp]:
    """Returns what each server says that knows the app from before 0.4."""
    reports = {name: survey["older_apps"].get(app.name) for name, survey in old.surveys.items()}
    return {name: report for name, report in reports.items() if report}
