"""watch-haproxy as its unit's user, against a real HAProxy."""

from __future__ import annotations

import pytest

from colonnade.components.keepalived import HANDED_OVER
from colonnade.components.keepalived.haproxy_watch import CHECK, LOST, PROGRAM
from colonnade.model import recovery
from tests.daemons import servers
from tests.lab.waiting import until

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600)]
AS_WATCHER = "setpriv --reuid=keepalived_script --regid=keepalived_script --clear-groups"
# It reaches no other server.
HAPROXY = """defaults
    mode http
    timeout client 9s
frontend alive
    bind 127.0.0.1:8405
    http-request return status 200 if { path /alive }
    http-request return status 503
"""


def test_the_file_follows_the_health_of_the_load_balancer(root, tmp_path, monkeypatch):
    monkeypatch.setattr(servers, "COMPONENTS", ("prepare", "base", "keepalived"))
    design = servers.designed_site(tmp_path, "abc", 'vip = "203.0.113.10"')
    with servers.containers(root, design) as started:
        server = started["a"]

        def expect(lost, script):
            server.run(script)
            until(lambda: server.run(f"cat {LOST}") == str(lost), f"not {lost} after {script}", 30)

        server.write("/run/haproxy.cfg", HAPROXY)
        server.run(f"touch {LOST}; chown keepalived_script {LOST}; sysctl -w net.ipv4.ping_group_range='0 65535'")
        server.start("watch", f"{AS_WATCHER} {PROGRAM}")
        expect(1, f"! {CHECK}")
        expect(0, "haproxy -D -p /run/haproxy.pid -f /run/haproxy.cfg")
        expect(1, f"bash -c '. {CHECK}'; touch {HANDED_OVER}; ! bash -c '. {CHECK}'")
        expect(0, f"rm {HANDED_OVER}")
        expect(1, "kill -STOP $(cat /run/haproxy.pid)")
        expect(0, "kill -CONT $(cat /run/haproxy.pid)")
        expect(1, "sysctl -w net.ipv4.icmp_echo_ignore_all=1")
        expect(0, f"mkdir -p $(dirname {recovery.LOST}); touch {recovery.LOST}")
        expect(1, f"rm {recovery.LOST}")
        expect(0, f"printf '#!/bin/sh\\n' >{CHECK}")
        assert server.log("watch") == ""
