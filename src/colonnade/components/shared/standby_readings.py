"""Puts the numbers of a standby into words, for `status` and for the dashboard."""

from __future__ import annotations

from collections.abc import Mapping

from colonnade.model.durations import describe_length
from colonnade.model.probe import ProbeFacts, Result, Status

PREFIX = "colonnade_standby_"
STANDS_BY_METRIC = f"{PREFIX}active"
REPLAYED = "replayed_timestamp_seconds"
# Seconds. A commit reaches the archive after 60 s at most, and the follower looks every 10 s.
BEHIND = 300


def describe_role(partner: str) -> Result:
    return Status.OK, f"stands by for {partner}", ProbeFacts(stands_by_for=partner)


def describe_follower(partner: str, gauges: Mapping[str, float], now: float) -> Result:
    """Describes a database server of a standby by the gauges of its watch, which have no prefix here."""
    if not gauges.get("follows"):
        return Status.DOWN, f"does not follow {partner}: colonnade stand-by", ProbeFacts()
    if not (replayed := gauges.get(REPLAYED)):
        return Status.DOWN, "has replayed no commit yet: colonnade logs -u colonnade-follower", ProbeFacts()
    age = max(0, round(now - replayed))
    problems = {
        f"a restore or a failover of {partner} has undone replayed commits: colonnade stand-by": "diverged",
        f"{partner} has another spec or other secrets: colonnade apply": "outdated",
    }
    texts = [text for text, gauge in problems.items() if gauges.get(gauge)]
    if age > BEHIND and not gauges.get("diverged"):
        texts.append("it gets no newer WAL: colonnade logs -u colonnade-follower")
    if not gauges.get("partner_up"):
        texts.append(f"{partner} does not answer")
    text = "; ".join([f"the last replayed commit is {describe_length(age)} old", *texts])
    return Status.DEGRADED if texts else Status.OK, text, ProbeFacts(role="follower", commit_age=age)
