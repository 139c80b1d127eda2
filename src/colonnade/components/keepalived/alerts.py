"""Alerts on virtual addresses: each has one holder, no more and no less."""

from __future__ import annotations

from collections.abc import Iterable

from colonnade.components.keepalived.options import MoverOptions
from colonnade.model.layout import Layout
from colonnade.model.rules import AlertRule, Rule, Severity, recent
from colonnade.onhost.programs.keepalived.mover import ACCESS_METRIC, METRIC


def alerts(layout: Layout) -> Iterable[Rule]:
    """Yields the alerts for a virtual address that has no holder, has several, or has moved."""
    if not layout.site.vips:
        return
    address_pattern = "|".join(vip.address.replace(".", "[.]") for vip in layout.site.vips)
    series = f'node_network_address_info{{address=~"{address_pattern}"}}'
    held, before = (f"count by (address, server) ({expression})" for expression in (series, f"{series} offset 5m"))
    yield AlertRule(
        "AddressHeldTwice",
        f"count by (address) (count by (address, server) {recent(series)}) > 1",
        Severity.CRITICAL,
        "balancer",
        "{{ $labels.address }} is held by {{ $value }} balancers",
        "The balancers cannot reach each other, so each has claimed the address: visitors reach either.",
        for_="30s",
    )
    for vip in layout.site.vips:
        yield AlertRule(
            "AddressUnheld",
            f'absent(node_network_address_info{{address="{vip.address}"}})',
            Severity.CRITICAL,
            "balancer",
            f"no balancer holds {vip.address}",
            f"No balancer that answers has {vip.address}: visitors who use it reach nothing.",
            for_="30s",
            labels=(("address", vip.address),),
        )
    if layout.site.option(MoverOptions).provider:
        yield AlertRule(
            "AddressMisrouted",
            f"min by (address) ({METRIC}) == 0",
            Severity.CRITICAL,
            "balancer",
            "the provider does not send {{ $labels.address }} to the balancer that holds it",
            "Visitors who use it reach nothing. `colonnade status` says what the provider answers.",
            for_="1m",
        )
        yield AlertRule(
            "AddressCannotMove",
            f"min by (address, server) ({ACCESS_METRIC}) == 0",
            Severity.WARNING,
            "balancer",
            "{{ $labels.server }} could not take {{ $labels.address }} over",
            "It cannot look the address up at the provider. `colonnade status` says what the provider answers.",
            for_="10m",
        )
    yield AlertRule(
        "AddressMoved",
        f"({held} unless {before}) and on (address) {before}",
        Severity.INFO,
        "balancer",
        "{{ $labels.address }} moved to {{ $labels.server }}",
        "{{ $labels.server }} has taken {{ $labels.address }} over from another balancer within five minutes.",
    )
