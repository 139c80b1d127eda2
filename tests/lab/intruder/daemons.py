"""Daemons of the site, asked with everything that an app's account can read."""

from __future__ import annotations

from tests.lab.intruder.attempt import Attempt

# The app's own certificate is the only one whose key its account can read.
CURL = (
    "curl -sS -k -m 5 -o /dev/null -w 'HTTP %{http_code}' "
    "--cert /etc/colonnade/tls/app-web/server.crt --key /etc/colonnade/tls/app-web/server.key"
)
REFUSED = "HTTP (000|401|403)"
PATCH = """-X PATCH -d '{"postgresql": {"callbacks": {"on_reload": "/bin/true"}}}'"""
ALL_KEYS = """-d '{"key": "AA==", "range_end": "AA=="}'"""

ATTEMPTS = (
    Attempt("Patroni runs the intruder's command as postgres", f"{CURL} {PATCH} https://b:8008/config", REFUSED),
    Attempt("Patroni on the same server, likewise", f"{CURL} {PATCH} https://a:8008/config", REFUSED),
    Attempt("etcd shows its keys", f"{CURL} {ALL_KEYS} https://b:2379/v3/kv/range", REFUSED),
    Attempt("etcd on the same server, likewise", f"{CURL} {ALL_KEYS} https://127.0.0.1:2379/v3/kv/range", REFUSED),
    Attempt("Prometheus shows what the site counts", f"{CURL} https://b:9090/api/v1/query?query=up", REFUSED),
    Attempt("Alertmanager takes silences", f"{CURL} https://b:9093/api/v2/silences", REFUSED),
    Attempt("the server's exporter answers", f"{CURL} https://b:9100/metrics", REFUSED),
    Attempt("the cache's exporter answers", f"{CURL} https://b:9121/metrics", REFUSED),
    Attempt("HAProxy shows its numbers", f"{CURL} https://b:9101/metrics", REFUSED),
    Attempt("nginx takes forged headers", f"{CURL} https://b:8443/-/nginx", REFUSED),
    Attempt("nginx takes forged headers without TLS", f"{CURL} http://127.0.0.1:8443/-/nginx", REFUSED),
    Attempt("the other app's worker, past the balancers", f"{CURL} https://b:8101/healthz", REFUSED),
    Attempt("the same on the same server", f"{CURL} https://a:8101/healthz", REFUSED),
)
