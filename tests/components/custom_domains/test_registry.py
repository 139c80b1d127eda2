"""What an app's list changes about the names that the site serves."""

import json

import pytest

from colonnade.onhost.programs.custom_domains.leader import parse_list
from colonnade.onhost.programs.custom_domains.registry import GRACE, LONG_GRACE, MOST_NAMES, Registry, SiteNames

SITE = SiteNames({"shop.example.com", "*.blog.example.com"}, "shop.internal")
TEN = [f"shop{number}.example.org" for number in range(10)]


def after(*lists, app="web", registry=None):
    """Returns the registry after these lists, each given with its time."""
    registry = registry or Registry()
    for now, entries in lists:
        registry.take_list(app, entries, SITE, now)
    return registry


def test_names_are_compared_as_haproxy_does():
    registry = after((1, ["Ada.Example.ORG.", "ada.example.org", "xn--bcher-kva.example", "a.b.blog.example.com"]))
    assert list(registry.domains) == ["ada.example.org", "xn--bcher-kva.example", "a.b.blog.example.com"]


@pytest.mark.parametrize(
    "entry",
    [
        *(
            "",
            "localhost",
            "192.0.2.1",
            "[::1]",
            "*.example.org",
            "a..example.org",
            "-a.example.org",
            "a_b.example.org",
        ),
        *("a.example.org:443", "https://a.example.org", "../../etc/passwd", "a.example.org\n", "a.example.org web"),
        *("a.example.org;quit", "bücher.example", "\N{KELVIN SIGN}.example.org", "\x1b[2J.example.org", "\ud800"),
        *("a" * 64 + ".example.org", "abcdefghi." * 20 + "org", None, 7, ["a.example.org"], {"name": "a.example.org"}),
    ],
    ids=ascii,
)
def test_other_text_is_refused_and_is_harmless_where_it_is_shown(entry):
    registry = after((1, [entry, "good.example.org"]))
    assert list(registry.domains) == ["good.example.org"]
    ((shown, reason),) = registry.listings["web"].refused.items()
    assert shown.isascii() and shown.isprintable() and reason.startswith("expected a host name")


@pytest.mark.parametrize("name", ["SHOP.example.com", "ada.blog.example.com", "api.private.shop.internal"])
def test_no_app_takes_a_name_of_the_site(name):
    assert after((1, [name])).listings["web"].refused == {name.lower(): "the site has this name already"}


def test_the_app_that_lists_a_name_first_keeps_it_until_it_gives_it_up():
    registry = after((2, TEN[:1]), app="blog", registry=after((1, TEN)))
    assert (registry.domains[TEN[0]].app, registry.listings["blog"].refused) == (
        "web",
        {TEN[0]: "another app has this name"},
    )
    after((3, TEN[1:]), (3 + GRACE, TEN[1:]), registry=registry)
    assert after((99, TEN[:1]), app="blog", registry=registry).domains[TEN[0]].app == "blog"


def test_the_spec_takes_names_back():
    registry = after((1, ["a.example.org"]), app="blog", registry=after((1, TEN)))
    registry.follow_spec(["web"], SiteNames({TEN[0]}, "shop.internal"))
    assert (list(registry.domains), list(registry.listings)) == (TEN[1:], ["web"])


@pytest.mark.parametrize(
    ("held", "listed", "seconds"),
    [(10, 8, GRACE), (2, 1, GRACE), (10, 7, LONG_GRACE), (10, 0, LONG_GRACE), (1, 0, LONG_GRACE)],
)
def test_a_missing_name_stays_and_many_missing_names_stay_for_a_day(held, listed, seconds):
    registry = after((1, TEN[:held]), (100, TEN[:listed]), (99 + seconds, TEN[:listed]))
    assert list(registry.domains) == TEN[:held]
    assert bool(registry.listings["web"].problem) == (seconds == LONG_GRACE)
    after((100 + seconds, TEN[:listed]), registry=registry)
    assert (list(registry.domains), registry.listings["web"].problem) == (TEN[:listed], "")


def test_a_name_that_returns_has_its_whole_grace_again():
    assert list(after((1, TEN), (2, TEN[1:]), (3, TEN), (100, TEN[1:])).domains) == TEN


def test_new_names_do_not_end_the_day_for_which_missing_names_stay():
    others = [f"other{number}.example.org" for number in range(100)]
    registry = after((1, TEN), (2, others), (100, others))
    assert set(TEN) <= registry.domains.keys() and "stay for a day" in registry.listings["web"].problem


def test_a_list_of_other_names_counts_as_much_shorter():
    others = [f"other.{name}" for name in TEN]
    assert list(after((1, TEN), (2, others), (100, others)).domains) == TEN + others


def test_names_beyond_the_limit_are_refused_and_push_out_no_other():
    crowd = [f"crowd{number}.example.org" for number in range(3 * MOST_NAMES)]
    registry = after((1, TEN), (2, crowd + TEN))
    assert list(registry.domains) == TEN + crowd[: MOST_NAMES - 10]
    refused = registry.listings["web"].refused
    assert (len(refused), refused[crowd[MOST_NAMES]]) == (1000, "the site has 1,000 custom domains, and takes no more")


def test_a_registry_survives_json_and_the_keys_of_a_later_version():
    registry = after((1, [*TEN, "?"]))
    document = json.loads(json.dumps(registry.as_json()))
    document["new"] = document["domains"][TEN[0]]["new"] = document["listings"]["web"]["new"] = 1
    assert Registry.from_json(document) == registry


@pytest.mark.parametrize(
    ("status", "body", "words"),
    [
        (302, b"[]", "status is 302"),
        (200, b"", "JSON array"),
        (200, b"<html>", "JSON array"),
        (200, b'["a.example.org", "b.exa', "JSON array"),
        (200, b'{"a.example.org": 1}', "JSON array"),
        (200, b"\xff", "JSON array"),
        (200, b"[" * 100_000, "JSON array"),
        (200, b"[]" + b" " * 2**20, "1 MB"),
    ],
    ids=range(8),
)
def test_only_a_whole_array_is_a_list(status, body, words):
    with pytest.raises(ValueError, match=words):
        parse_list(status, body)
