"""What other code may import of this component."""

from colonnade.components.haproxy import RECENT
from colonnade.components.haproxy.balancer_state import ALIVE_PORT, ENDED
from colonnade.components.haproxy.balancer_targets import balancer_targets
from colonnade.components.haproxy.latency_buckets import HISTOGRAM
from colonnade.components.haproxy.maintenance import FILE, turn_off, turn_on
from colonnade.components.haproxy.options import HaproxyOptions
from colonnade.components.haproxy.own_requests import deploy_passes, own_headers

__all__ = [
    "ALIVE_PORT",
    "ENDED",
    "FILE",
    "HISTOGRAM",
    "RECENT",
    "HaproxyOptions",
    "balancer_targets",
    "deploy_passes",
    "own_headers",
    "turn_off",
    "turn_on",
]
