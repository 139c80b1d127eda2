"""What other code may import of this component."""

from colonnade.components.haproxy import RECENT
from colonnade.components.haproxy.balancer_state import ALIVE_PORT, ENDED
from colonnade.components.haproxy.balancer_targets import balancer_targets
from colonnade.components.haproxy.latency_buckets import HISTOGRAM
from colonnade.components.haproxy.maintenance import FILE, turn_off, turn_on
from colonnade.components.haproxy.options import HaproxyOptions
from colonnade.components.haproxy.own_requests import deploy_headers, own_headers
from colonnade.components.haproxy.partner import Route, route_visitors

__all__ = [
    "ALIVE_PORT",
    "ENDED",
    "FILE",
    "HISTOGRAM",
    "RECENT",
    "HaproxyOptions",
    "Route",
    "balancer_targets",
    "deploy_headers",
    "own_headers",
    "route_visitors",
    "turn_off",
    "turn_on",
]
