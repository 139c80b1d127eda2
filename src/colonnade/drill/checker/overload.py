"""Overload: a site that gets too many requests must go on answering those that it has room for."""

from __future__ import annotations

from colonnade.drill.capacity.ramp import Step
from colonnade.drill.judgement.verdict import Finding, Verdict

# Of the rate that has held. In a lab, the flood's own generator takes processor time from the site.
LEAST = 0.5


def check(held: float, flood: Step) -> Finding:
    """Compares the requests a second that were answered in time with the rate that has held before."""
    text = f"of {flood.rate:,.0f} requests a second, {flood.answered:,.0f} were answered in time; {held:,.0f} had held"
    if flood.generator:
        return Finding("overload", Verdict.UNKNOWN, f"{flood.generator}; give read a costlier page")
    if not flood.broken:
        return Finding("overload", Verdict.UNKNOWN, f"the app was not overloaded: {text}")
    return Finding("overload", Verdict.PASS if flood.answered >= LEAST * held else Verdict.FAIL, text)
