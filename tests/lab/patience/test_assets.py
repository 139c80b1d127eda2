"""A page that stays open through several deploys finds its assets."""

from __future__ import annotations

import pytest

from tests.lab.probing import Request, ask
from tests.lab.releases import configured, deploy
from tests.lab.sites import LabSite

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]


def test_assets_answer_for_as_long_as_their_release_is_kept(site: LabSite) -> None:
    folder = site.spec.parent.parent / "guestbook/static"

    def statuses(url: str) -> list[set[int]]:
        """Of each file, from all web servers."""
        return [{ask(site, Request(target=url + name)).status for _ in range(3)} for name in names]

    names = ["one.11aa11aa.js", "two.22bb22bb.js", "three-Bk_Z3x9a.js", "four.44dd44dd.js", "five.55ee55ee.js"]
    with configured(site, "keep = 4"):
        site.run("apply", "-e", "lab", "--yes")
        for name in names:
            (folder / name).write_text(name)
            deploy(site)
            (folder / name).unlink()
        assert statuses("/static/") == [{404}, {200}, {404}, {200}, {200}]
        with configured(site, 'static_url = "/_next/assets/"'):
            site.run("apply", "-e", "lab", "--yes")
            assert statuses("/_next/assets/") == [{404}, {200}, {200}, {200}, {200}]
    site.run("apply", "-e", "lab", "--yes")
