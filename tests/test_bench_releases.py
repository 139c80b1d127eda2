"""Which versions the benchmarks compare."""

from bench.releases import versions


def test_a_release_that_needs_three_servers_is_left_out_for_a_site_of_one(monkeypatch):
    monkeypatch.delenv("COMMITS", raising=False)
    assert versions(3) == ("074ad82", "994b366", "now")
    assert versions(1) == ("994b366", "now")
