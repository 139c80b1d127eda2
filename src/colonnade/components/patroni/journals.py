"""What Patroni, PostgreSQL, the hang detector, failover and heal log when a primary changes."""

from __future__ import annotations

from colonnade.components.shared.journals import RESTARTS, pattern_of
from colonnade.model.journal import Journal
from colonnade.onhost.programs.patroni import before_promotion, failover, hang_detector, heal, stamps

PATRONI = (
    (r"promoted self to leader", "promoted itself"),
    (pattern_of(before_promotion.REFUSED), r"is not promoted: \g<reason>"),
    (pattern_of(stamps.BARRED), "was reset, and takes no part in elections"),
    (r"received promote request", "PostgreSQL promotes"),
    (r"selected new timeline ID: (\d+)", r"timeline \1"),
    (r"[Dd]emot(?:ing|ed) self", "demotes itself"),
    (r"Leader key released", "released the lease"),
    (r"manual failover: demoting myself", "hands over"),
    (r"[Ll]ost leader|lost the leader lock", "lost the lease"),
    (r"starting after demotion|starting as a secondary", "starts as a replica"),
    (r"started streaming WAL from primary at (\S+) on timeline (\d+)", r"streams on timeline \2"),
    (r"running pg_rewind", "rewinds"),
    (r"failsafe mode", "failsafe mode"),
    (r"was terminated by signal (\d+)", r"a process ended by signal \1"),
    (r"all server processes terminated; reinitializing", "PostgreSQL restarts"),
    (r"database system was not properly shut down", "PostgreSQL recovers from a crash"),
)
GUARDS = (
    (pattern_of(failover.FENCED), r"fences \g<primary>"),
    (pattern_of(failover.LEASE_DELETED), r"deletes the lease of \g<primary>"),
    (pattern_of(failover.FENCED_ITSELF), "fences itself"),
    (pattern_of(hang_detector.KILLING), "kills PostgreSQL, which commits no more"),
    (pattern_of(heal.FETCHED), "fetches WAL from the archive"),
    (pattern_of(heal.COPIES), "copies the database anew"),
    (pattern_of(heal.DROPPED), r"drops the invalidated slot \g<slot>"),
    (pattern_of(heal.LISTED), "lists all replicas for the election"),
)
JOURNALS = (
    Journal("patroni", "Patroni", ("patroni.service",), PATRONI + RESTARTS),
    Journal(
        "guards",
        "canary, failover, heal",
        ("colonnade-canary.service", "colonnade-failover.service", "colonnade-heal.service"),
        GUARDS,
        expected=False,
    ),
)
