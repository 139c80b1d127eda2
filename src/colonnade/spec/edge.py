"""`[redirects]`, `[access.NAME]` and `[rate_limits.NAME]` → the rules of the load balancers."""

from __future__ import annotations

import re
from collections.abc import Iterator
from urllib.parse import quote, unquote

from colonnade.model.edge import ANY_BYTES, AccessRule, Denial, Edge, RateLimit, Redirect, Scope
from colonnade.spec.checks.problems import Problem
from colonnade.spec.tables.edge import ScopeTable
from colonnade.spec.tables.site import SpecTable
from colonnade.spec.tables.values import HOST, HOSTNAME

BELOW = "/*"
# Each takes one of HAProxy's 100 counters of a request.
MOST_RATE_LIMITS = 90
LONGEST_URL = 2000
PATH = r"(?P<path>/[^?#*]*?)??(?P<below>/\*)?"
SOURCE = re.compile(rf"(https?://)?(?P<host>{HOST[1:-1]})?{PATH}")
TARGET = re.compile(
    rf"((?P<scheme>https?://)?(?P<host>{HOSTNAME[1:-1]}(:[0-9]{{1,5}})?))?{PATH}(?P<query>\?[^#]*)?(?P<fragment>#.*)?"
)
# RFC 3986.
URL_SIGNS = "/?#%:@!$&'()*+,;="


def problems(spec: SpecTable) -> Iterator[Problem]:
    """Yields the problems that keep `build` from reading the rules. spec/checks/edge.py has those of the whole site."""
    for source, table in spec.redirects.items():
        if table.to:
            yield from _redirect_problems(source, table.to)
    for name, access in spec.access.items():
        keys = ("access", name)
        if not (access.allow or access.users or access.deny or access.deny_agents):
            hint = 'add allow = ["198.51.100.0/24"], or users = { ada = "ADMIN_PASSWORD" }'
            yield Problem(
                keys, "nobody may pass: expected allow or users, or else deny or deny_agents", hint, at_key=True
            )
        if "" in map(_decoded, access.public):
            yield Problem((*keys, "public"), "/ leaves every path open", "list the paths below it that are public")
    if len(spec.rate_limits) > MOST_RATE_LIMITS:
        yield Problem(("rate_limits",), f"expected at most {MOST_RATE_LIMITS}", "give one of them a list of paths")


def _redirect_problems(source: str, to: str) -> Iterator[Problem]:
    """Yields problems with a redirect's source and target."""
    keys = ("redirects", source)
    old, new = SOURCE.fullmatch(source), TARGET.fullmatch(to)
    if (length := max(len(source), len(to))) >= LONGEST_URL:
        text = f"{length:,} characters: expected fewer than {LONGEST_URL:,}"
        yield Problem(keys, text, "let the app redirect this page", at_key=len(source) == length)
    elif not (old and source.isprintable() and any(old.group("host", "path", "below"))):
        text = "expected a host name in lower case, a path without a query, or both"
        yield Problem(keys, text, 'write it like "www.example.com", "/old" or "example.com/blog/*"', at_key=True)
    elif not (new and any(new.group("host", "path", "below"))) or to.startswith("//"):
        text = "expected a path, a host name in lower case or a URL"
        yield Problem(keys, text, 'write it like "/new", "example.com" or "https://blog.example.com/*"')
    elif new["host"] and not new["scheme"] and "." not in new["host"]:
        yield Problem(keys, f'"{new["host"]}" is no host name', f'did you mean "/{to}"?')
    elif new["below"] and not _is_prefix(old):
        yield Problem(keys, f"only the target ends in {BELOW}", f"end both in {BELOW}, or neither")


def build(spec: SpecTable) -> Edge:
    """Builds the load balancers' redirects, access rules, denials and rate limits from the spec."""
    access = (
        AccessRule(name, _scope(table), table.allow, tuple(table.users.items()), tuple(map(_decoded, table.public)))
        for name, table in spec.access.items()
        if table.allow or table.users
    )
    denials = (
        Denial(name, _scope(table), table.deny, table.deny_agents, tuple(map(_decoded, table.public)))
        for name, table in spec.access.items()
        if table.deny or table.deny_agents
    )
    return Edge(
        redirects=tuple(sorted(redirects(spec).values(), key=_precedence)),
        access=(*_closed_pages(spec), *access),
        denials=tuple(denials),
        rate_limits=tuple(
            RateLimit(name, _scope(table), _counted_methods(table.methods), table.requests, table.seconds)
            for name, table in spec.rate_limits.items()
        ),
    )


def _counted_methods(methods: tuple[str, ...]) -> tuple[str, ...]:
    """Returns the methods with HEAD beside GET: frameworks run the same view for both."""
    return (*methods, "HEAD") if "GET" in methods and "HEAD" not in methods else methods


def _closed_pages(spec: SpecTable) -> Iterator[AccessRule]:
    """Yields rules that close the apps' pages for metrics and custom domains to everybody.

    The site's own programs ask behind the load balancers. These names have a dot, which the spec's rules cannot have.
    """
    for name, app in sorted(spec.apps.items()):
        for key, page in (("metrics", app.metrics), ("custom_domains", app.custom_domains)):
            if page and not app.private:
                scope = Scope(app.host or (spec.domain,), (_decoded(page),))
                yield AccessRule(f"{key}.{app.stored_as or name}", scope, (), (), ())


def redirects(spec: SpecTable) -> dict[str, Redirect]:
    """Returns the redirects by their keys in the spec."""
    return {
        source: _parse_redirect(source, table.to, table.status) for source, table in spec.redirects.items() if table.to
    }


def _parse_redirect(source: str, to: str, status: int) -> Redirect:
    old, new = SOURCE.fullmatch(source), TARGET.fullmatch(to)
    assert old and new  # noqa: S101  see problems
    is_prefix = _is_prefix(old)
    # "https://example.com/" names its front page, "example.com" the host.
    keeps_rest = bool(new["below"]) or (is_prefix and not new["path"] and not old["path"])
    path, query, fragment = (percent_encoded(new[part] or "") for part in ("path", "query", "fragment"))
    return Redirect(
        host=old["host"],
        path=unquote(old["path"] or "", errors=ANY_BYTES),
        is_prefix=is_prefix,
        origin=f"{new['scheme'] or 'https://'}{new['host']}" if new["host"] else "",
        target=path if keeps_rest else path or "/",
        keeps_rest=keeps_rest,
        query=query,
        fragment=fragment,
        status=status,
    )


def percent_encoded(text: str) -> str:
    """Percent-encodes a part of a URL. What is encoded already stays, so that a URL can be copied from a browser."""
    return quote(re.sub(r"%(?![0-9A-Fa-f]{2})", "%25", text), URL_SIGNS, errors=ANY_BYTES)


def _is_prefix(source: re.Match[str]) -> bool:
    """Returns whether the source covers all paths below it. A host name alone does."""
    return bool(source["below"]) or not source["path"]


def _precedence(redirect: Redirect) -> tuple[bool, bool, int]:
    """Returns a redirect's sort key: those with a host first, then exact paths, then longer paths."""
    return redirect.host is None, redirect.is_prefix, -len(redirect.path)


def _scope(table: ScopeTable) -> Scope:
    """Builds a rule's scope. The root among its paths means all paths."""
    paths = tuple(map(_decoded, table.path))
    return Scope(table.host, () if "" in paths else paths)


def _decoded(path: str) -> str:
    """Decodes a path, and removes a / at its end, so the root is empty."""
    return unquote(path, errors=ANY_BYTES).rstrip("/")
