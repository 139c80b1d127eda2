"""The defaults that releases have changed, and what each change means for a site. Pure.

To change a default, add a function to `CHANGES` under the release that changes it. The function yields a
`DefaultChange` for each key that the change affects in this spec.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping

from packaging.version import Version

from colonnade.model.upgrade import DefaultChange
from colonnade.upgrade import kept_defaults, safe_defaults
from colonnade.upgrade.old_site import OldSite

Entry = Callable[[OldSite], Iterable[DefaultChange]]

CHANGES: Mapping[str, tuple[Entry, ...]] = {
    "0.8.0": (
        safe_defaults.sessions,
        safe_defaults.protections,
        safe_defaults.requests_past_the_app,
        safe_defaults.processes,
        safe_defaults.eviction,
        safe_defaults.mail_ports,
        kept_defaults.process_defaults,
        kept_defaults.var_tmp,
        kept_defaults.scrape_interval,
    ),
}


def changed_defaults(old: OldSite) -> Iterator[DefaultChange]:
    """Yields the changes of all releases after the site's, except those of keys that the spec states."""
    for release, entries in CHANGES.items():
        if old.release < Version(release):
            for entry in entries:
                yield from (change for change in entry(old) if not old.states(change.key))
