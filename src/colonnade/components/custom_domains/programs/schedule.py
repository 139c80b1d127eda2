"""Which names are looked up in DNS next, and which certificates are ordered next. Pure.

Both have two lanes. Repeated work gets only half of the room, so names that keep failing never delay a new name.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from colonnade.components.custom_domains.programs.registry import Domain, Registry
from colonnade.components.public_certificates.programs.certificate import DAY, HOUR

# At the same time. A lookup is a thread that waits, and an order is a process.
MOST_LOOKUPS, MOST_ORDERS = 100, 4
# Seconds between two lookups of a name that waits. They grow with the name's age.
LEAST_PAUSE, LONGEST_PAUSE = 15, 300
# Let's Encrypt takes 300 orders of an account in three hours. This allows 290, and leaves the rest to the site's names.
BURST, SECONDS_PER_ORDER = 50, 45
# It takes five failed validations of a name in an hour. Doubled each time, this pause allows four.
AFTER_REFUSAL = 300
# If the CA was down, or if the load balancer that has ordered is lost.
AFTER_SILENCE = 60


@dataclass(frozen=True)
class Validity:
    """The times of a name's certificate."""

    end: float
    renewal: float


NO_CERTIFICATE = Validity(0, 0)


def next_lookups(
    registry: Registry, certificates: Mapping[str, Validity], running: Collection[str], now: float
) -> list[str]:
    """Returns the names to look up now, besides the names whose lookups are running."""

    def pause(name: str, domain: Domain) -> float:
        if domain.dns_problem or certificates.get(name, NO_CERTIFICATE).renewal <= now:
            return min(max(LEAST_PAUSE, (now - domain.listed_at) / 100), LONGEST_PAUSE)
        return HOUR

    domains = registry.domains
    due = [name for name, it in domains.items() if name not in running and now - it.looked_up_at >= pause(name, it)]
    due.sort(key=lambda name: (domains[name].looked_up_at, -domains[name].listed_at))
    new = [name for name in due if not domains[name].looked_up_at]
    return fill(new, due[len(new) :], MOST_LOOKUPS - len(running), MOST_LOOKUPS // 2)


def next_orders(
    registry: Registry, certificates: Mapping[str, Validity], running: Collection[str], now: float
) -> list[str]:
    """Returns the names to order now, besides the names whose orders are running."""
    urgent, others = [], []
    for name, domain in registry.domains.items():
        validity = certificates.get(name, NO_CERTIFICATE)
        leads_here = not domain.dns_problem and now - domain.looked_up_at < 2 * LONGEST_PAUSE
        if (
            leads_here
            and max(validity.renewal, domain.retry_at) <= now
            and not (name in running or domain.missing_since)
        ):
            if validity.end < now + DAY and not domain.ca_problem:
                # What is about to expire comes first, then the customer who is still at the screen.
                urgent.append((validity is NO_CERTIFICATE, -domain.listed_at, name))
            else:
                others.append((domain.retry_at, validity.end, name))
    budget = int(BURST - max(0, registry.budget_full_at - now) / SECONDS_PER_ORDER)
    lanes = [entry[-1] for entry in sorted(urgent)], [entry[-1] for entry in sorted(others)]
    return min(fill(*lanes, MOST_ORDERS - len(running), MOST_ORDERS // 2), fill(*lanes, budget, BURST // 2), key=len)


def fill(first: list[str], second: list[str], room: int, reserve: int) -> list[str]:
    """Returns as many names as there is room for. The names of the second lane leave the reserve free."""
    chosen = first[: max(0, room)]
    return chosen + second[: max(0, room - reserve - len(chosen))]


def note_order(registry: Registry, name: str, now: float) -> None:
    registry.budget_full_at = max(registry.budget_full_at, now) + SECONDS_PER_ORDER
    registry.domains[name].retry_at = now + AFTER_SILENCE


def note_failure(domain: Domain, reason: str, was_refused: bool, allowed_at: float, now: float) -> None:
    """Puts the next order off. `allowed_at` is the time that the CA has asked for."""
    pause = min(AFTER_REFUSAL * 2**domain.refusals, DAY) if was_refused else AFTER_SILENCE
    domain.ca_problem, domain.retry_at = reason, max(now + pause, allowed_at)
    if was_refused:
        domain.refusals += 1


def note_certificate(domain: Domain) -> None:
    """Forgets the failures. `retry_at` stays: a certificate that is due at once is not ordered in each round."""
    domain.ca_problem, domain.refusals = "", 0
