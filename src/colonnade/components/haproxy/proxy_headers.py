"""Request headers that only a proxy may set, because frameworks and their middleware believe them.

The balancers delete them from visitors' requests and set those that they vouch for. `X-HTTP-Method-Override` is none of
them: a visitor chooses the method anyway.
"""

from __future__ import annotations

# Beginnings of names. x-forwarded has -For, -Proto, -Host, -Port, -Prefix, -Server, -Ssl, -User and -Client-Cert.
FAMILIES = ("x-forwarded", "x-original-", "x-rewrite-", "x-envoy-", "x-auth-request-", "x-ssl-client-")
NAMES = (
    # The visitor's address.
    "x-real-ip", "x-client-ip", "client-ip", "true-client-ip", "x-cluster-client-ip", "x-remote-ip", "x-remote-addr",
    "x-originating-ip", "forwarded-for", "proxy-client-ip", "wl-proxy-client-ip", "x-azure-clientip",
    "cf-connecting-ip", "cf-connecting-ipv6", "cf-pseudo-ipv4", "fastly-client-ip", "x-appengine-user-ip",
    # The scheme, the host and the path that the visitor asked for.
    "x-scheme", "x-url-scheme", "front-end-https", "x-host", "x-http-host-override", "x-script-name",
    # Who has logged in.
    "remote-user", "x-remote-user", "x-webauth-user", "x-client-cert",
)  # fmt: skip
# HAProxy has names in lower case by the time that it applies rules.
PATTERN = f"^(({'|'.join(FAMILIES)})|({'|'.join(NAMES)})$)"

# WSGI, CGI and PHP read `_` and `.` as `-`. No proxy spells a name so, and these must not pass for the real ones.
OWN = ("x-request-id", "x-colonnade-worker", "content-length", "content-type", "transfer-encoding")
LOOKALIKES = f"^(?=.*[_.])(({'|'.join(FAMILIES)})|({'|'.join((*NAMES, *OWN))})$)".replace("-", "[-_.]")
