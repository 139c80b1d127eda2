"""The life of a generation on one server, as a state machine. Pure. docs/design/releases.md

    absent --start--> candidate --approve--> approved --> serving
      ^                   |
      +------abandon------+

Only an operator approves. The end of a lease, a boot and Ctrl-C all abandon.
"""

from __future__ import annotations

from enum import StrEnum

from colonnade.onhost.lib.answers import Failed


class Phase(StrEnum):
    ABSENT = "absent"
    CANDIDATE = "candidate"
    """It runs, gets no visitors, does not start at boot, and has a lease."""
    APPROVED = "approved"
    """It has passed its checks, and the server is making it the source of jobs and commands."""
    SERVING = "serving"
    """It lasts until its successor takes over. Then it is retired: it finishes its work, and ends."""


class Event(StrEnum):
    START = "start"
    RENEW = "renew"
    APPROVE = "approve"
    ABANDON = "abandon"


TRANSITIONS = {
    (Phase.ABSENT, Event.START): Phase.CANDIDATE,
    # Its workers have started ahead of the server's turn, and now its processes follow.
    (Phase.CANDIDATE, Event.START): Phase.CANDIDATE,
    (Phase.CANDIDATE, Event.RENEW): Phase.CANDIDATE,
    (Phase.CANDIDATE, Event.APPROVE): Phase.APPROVED,
    (Phase.CANDIDATE, Event.ABANDON): Phase.ABSENT,
    # The takeover follows in the same step. If that is interrupted, the predecessor may be half gone.
    (Phase.APPROVED, Event.ABANDON): Phase.SERVING,
}


def next_phase(phase: Phase, event: Event) -> Phase:
    """Returns the phase that follows. Raises Failed for an operator who comes too late."""
    if (phase, event) not in TRANSITIONS:
        raise Failed("the new generation was withdrawn, because this command did not renew its lease in time")
    return TRANSITIONS[phase, event]
