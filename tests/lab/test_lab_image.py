"""The image of a lab's machines: where its packages come from, and when another one is made."""

from __future__ import annotations

import os
import time
from dataclasses import replace
from pathlib import Path

import pytest

from colonnade.errors import UserError
from colonnade.lab import apt_sources as mirror
from colonnade.lab import image, root_filesystem, spec

ONE_LINE = """
# deb http://example.org/commented bookworm main
deb-src http://example.org/source bookworm main
deb [arch=amd64 signed-by=/usr/share/keyrings/x.gpg] https://example.org/vendor stable-tools main
deb [ trusted=yes ] http://example.org/debian/ bookworm main contrib  # the office's
deb http://example.org/security bookworm-security main
"""

DEB822 = """
Types: deb
# http://example.org/snapshot/20250101
URIs: http://example.org/debian
Suites: trixie
 trixie-updates
Components: main

Enabled: no
Types: deb
URIs: http://example.org/disabled
Suites: trixie

Types: deb-src
URIs: http://example.org/source
Suites: trixie

Types: deb deb-src
URIs: http://example.org/a http://example.org/b
Suites: trixie-security
"""


def test_one_line_sources_skip_comments_sources_and_options() -> None:
    assert list(mirror.parse_list(ONE_LINE)) == [
        mirror.Source("https://example.org/vendor", "stable-tools"),
        mirror.Source("http://example.org/debian/", "bookworm"),
        mirror.Source("http://example.org/security", "bookworm-security"),
    ]


def test_deb822_sources_fold_lines_and_leave_out_the_disabled() -> None:
    assert list(mirror.parse_deb822(DEB822)) == [
        mirror.Source("http://example.org/debian", "trixie"),
        mirror.Source("http://example.org/debian", "trixie-updates"),
        mirror.Source("http://example.org/a", "trixie-security"),
        mirror.Source("http://example.org/b", "trixie-security"),
    ]


def test_the_image_comes_from_this_computers_mirror_not_from_a_vendor() -> None:
    assert mirror.image_sources(list(mirror.parse_list(ONE_LINE)), "trixie") == (
        f"deb [signed-by={mirror.KEYRING}] http://example.org/debian/ trixie main",
        f"deb [signed-by={mirror.KEYRING}] http://example.org/debian/ trixie-updates main",
        f"deb [signed-by={mirror.KEYRING}] http://example.org/security trixie-security main",
    )


def test_security_is_left_out_where_this_computer_has_none() -> None:
    entries = mirror.image_sources([mirror.Source("http://example.org/debian", "sid")], "trixie")
    assert [entry.split()[-2] for entry in entries] == ["trixie", "trixie-updates"]


BROWSER = "deb https://browser.example/deb stable main\n"
UBUNTU = "deb http://ubuntu.example/ubuntu noble main\ndeb http://ubuntu.example/ubuntu noble-updates main\n"
VENDOR = "deb http://vendor.example/debian trixie main\n"
ORIGINS = {"vendor.example_debian": "Vendor", "own.example:81_a%5fb": "Debian", "_etc_apt_debian.list": "Debian"}


@pytest.mark.parametrize(
    ("lines", "uri"),
    [
        ("", "default"),
        (BROWSER + VENDOR + UBUNTU, "default"),
        (BROWSER + VENDOR + "deb http://own.example/debian trixie main", "http://own.example/debian"),
        (VENDOR + "deb http://u:p@own.example:81/a_b/ trixie main", "http://u:p@own.example:81/a_b/"),
        (VENDOR + "deb mirror+file:///etc/apt/debian.list trixie main", "mirror+file:///etc/apt/debian.list"),
        ("deb cdrom:[Debian 13]/ trixie main\ndeb http://own.example/debian trixie main", "http://own.example/debian"),
        (BROWSER + "deb http://own.example sid main\ndeb http://own.example sid-updates main", "http://own.example"),
    ],
)
def test_only_debian_counts_as_a_mirror(tmp_path, monkeypatch, lines, uri):
    monkeypatch.setattr(mirror, "default_sources", lambda: [mirror.Source("default", "stable")])
    (tmp_path / "sources.list").write_text(lines)
    for name, origin in ORIGINS.items():
        (tmp_path / f"{name}_dists_trixie_InRelease").write_text(f"Hash: SHA256\n\nOrigin: {origin}\n")
    assert mirror.mirrors(mirror.host_sources(tmp_path, tmp_path)) == {mirror.MAIN: uri}


def test_a_companys_copy_of_debian_keeps_its_own_key():
    sources = [mirror.Source("http://own.example", suite, "Company") for suite in ("trixie", "trixie-updates")]
    assert mirror.image_sources(sources, "trixie")[0] == "deb http://own.example trixie main"


def test_both_kinds_of_file_are_read_in_apts_order(tmp_path: Path) -> None:
    (tmp_path / "sources.list.d").mkdir()
    (tmp_path / "sources.list").write_text("deb http://example.org/first bookworm main\n")
    (tmp_path / "sources.list.d/debian.sources").write_text(DEB822)
    (tmp_path / "sources.list.d/debian.sources.save").write_text(ONE_LINE)
    assert [source.uri for source in mirror.host_sources(tmp_path)][:2] == [
        "http://example.org/first",
        "http://example.org/debian",
    ]


def test_an_image_is_named_by_its_packages_in_any_order() -> None:
    assert image.key(["nginx", "haproxy"]) == image.key(["haproxy", "nginx"])
    assert image.key(["nginx"]) != image.key(["haproxy"])
    assert image.key(["nginx"]) != image.key(["nginx"], "forky")


def test_machines_that_have_more_packages_than_they_need_stay_as_they_are(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(image, "CACHE", tmp_path)
    more, fewer = image.key(["haproxy", "nginx"]), image.key(["nginx"])
    for name, installed in {more: ("haproxy", "nginx:amd64"), fewer: ("nginx",)}.items():
        info = tmp_path / name / "var/lib/dpkg/info"
        info.mkdir(parents=True)
        for package in installed:
            (info / f"{package}.list").touch()
    assert image.ensure(["nginx"], print, used={more}).name == more
    assert image.ensure(["haproxy", "nginx"], print, used={fewer}).name == more


def cached(packages, installed=None):
    path = image.CACHE / image.key(packages)
    (path / "var/lib/dpkg/info").mkdir(parents=True)
    for package in installed or packages:
        (path / f"var/lib/dpkg/info/{package}.list").touch()
    return path


def test_one_image_serves_all_specs_whose_packages_it_has(tmp_path, monkeypatch):
    monkeypatch.setattr(image, "CACHE", tmp_path)
    full = cached(["haproxy", "nginx"], [*image.BARE, "haproxy", "nginx:amd64"])
    assert image.ensure(["nginx"], print) == full
    assert image.find(["nginx"], "forky") is None
    assert image.find(["nginx", "strace"]) is None
    assert image.find(image.BARE) is None


def test_a_bare_image_serves_no_other_spec(tmp_path, monkeypatch):
    monkeypatch.setattr(image, "CACHE", tmp_path)
    cached(image.BARE)
    assert image.find(["python3"]) is None


def test_the_newest_images_and_those_in_use_are_kept(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(image, "CACHE", tmp_path)
    for age, name in enumerate(("new", "before", "used", "old", "half.part")):
        (tmp_path / name).mkdir()
        os.utime(tmp_path / name, (1000 - age, 1000 - age))
    image.prune({"used"})
    assert {path.name for path in tmp_path.iterdir()} == {"new", "before", "used"}


def test_more_images_are_kept_while_they_take_turns(tmp_path, monkeypatch):
    monkeypatch.setattr(image, "CACHE", tmp_path)
    names = [f"image{hours}" for hours in range(image.KEPT_IF_RECENT + 1)]
    for hours, name in enumerate(names):
        (tmp_path / name).mkdir()
        os.utime(tmp_path / name, (0, time.time() - 3600 * hours))
    image.prune(set())
    assert {path.name for path in tmp_path.iterdir()} == set(names[:-1])


@pytest.fixture
def shop(tmp_path, monkeypatch):
    """A lab whose machine `old` has nginx alone, and whose spec needs HAProxy too. No image has to be built."""
    monkeypatch.setattr(image, "CACHE", tmp_path / "images")
    for module in (spec, root_filesystem):
        monkeypatch.setattr(module, "LABS", tmp_path / "labs")
    for packages in (("nginx",), ("haproxy", "nginx"), image.BARE):
        (image.CACHE / image.key(packages)).mkdir(parents=True)
    machines = (("old", "192.0.2.11"), ("new", "192.0.2.12"))
    lab = spec.LabSpec("shop", "cn-shop", "192.0.2.1", machines, ("haproxy", "nginx"), tmp_path)
    lab.named("old").folder.mkdir(parents=True)
    (lab.named("old").folder / "image").write_text(image.key(["nginx"]))
    return lab


def image_of(lab, name):
    return root_filesystem.image_for(lab, lab.named(name), print).name


def test_a_machine_keeps_its_image_when_the_spec_needs_more_packages(shop):
    assert image_of(shop, "old") == image.key(["nginx"])
    assert image_of(shop, "new") == image.key(["haproxy", "nginx"])


def test_only_a_new_machine_can_be_bare(shop):
    bare = replace(shop, bare=("old", "new"))
    assert image_of(bare, "new") == image.key(image.BARE)
    with pytest.raises(UserError, match="not created bare"):
        image_of(bare, "old")


def test_a_machine_cannot_change_its_debian(shop):
    with pytest.raises(UserError, match="another Debian"):
        image_of(replace(shop, suites={"old": ("forky", ("nginx",))}), "old")


@pytest.mark.parametrize(
    ("output", "problem"),
    [
        ("E: Unable to locate package postgresql-99", "has no package postgresql-99"),
        ("E: Package 'postgresql-99' has no installation candidate", "has no package postgresql-99"),
        ("W: GPG error: NO_PUBKEY 6ED0E7B82643E131", "lacks the key"),
        ("E: cannot mount /proc", "what mmdebstrap reports"),
        ("dpkg: error: No space left on device", "the disk is full"),
        ("W: Failed to fetch InRelease\nE: Unable to locate package nginx", "apt-get update"),
    ],
)
def test_only_a_failed_download_blames_the_mirror(tmp_path, output, problem):
    with pytest.raises(UserError, match=problem) as caught:
        image._mmdebstrap(tmp_path / "part", ["sh", "-c", 'echo "$0" >&2; exit 1', output], print)
    assert ("apt-get update" in caught.value.hint) == ("fetch" in output)


def test_nothing_but_the_way_in_is_enabled() -> None:
    preset = (image.FILES / "etc/systemd/system-preset/00-colonnade-lab.preset").read_text().splitlines()
    rules = [line for line in preset if not line.startswith("#")]
    assert rules[-1] == "disable *"
    assert "enable ssh.service" in rules


def test_no_database_cluster_is_made_by_the_package() -> None:
    assert "create_main_cluster = false" in (image.FILES / "etc/postgresql-common/createcluster.conf").read_text()
