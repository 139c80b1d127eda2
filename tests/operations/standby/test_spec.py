"""Which environments are a pair, and what `check` refuses of a standby."""

import pytest

from colonnade.errors import UserError
from colonnade.spec import load
from colonnade.spec.lab_network import lab_network
from tests.operations.standby.pairs import OVERLAY, write_pair


def test_both_sites_know_each_other_and_share_the_secrets(tmp_path):
    spec = write_pair(tmp_path)
    first, standby = load(spec), load(spec, "standby")
    assert (first.site.partner.name, first.site.partner.is_first) == ("shop-b", False)
    assert (standby.site.partner.name, standby.site.partner.is_first) == ("shop", True)
    assert (first.site.partner.option, standby.site.partner.option) == ("with -e standby", "without -e")
    assert standby.secrets_path == first.secrets_path == tmp_path / "colonnade.secrets.age"
    assert standby.site.partner.spec == first.site.partner.spec


def test_other_environments_stay_apart_and_may_be_broken(tmp_path):
    spec = write_pair(tmp_path)
    (tmp_path / "colonnade.staging.toml").write_text('name = "stage"\n[apps.web.env]\npartner = "acme"\n')
    (tmp_path / "colonnade.broken.toml").write_text("name = ")
    staging = load(spec, "staging")
    assert staging.site.partner is None and staging.secrets_path.name == "colonnade.staging.secrets.age"
    assert load(spec).site.partner.name == "shop-b"


def test_a_process_on_servers_of_production_needs_other_servers_on_the_standby(tmp_path):
    spec = write_pair(tmp_path)
    spec.write_text(spec.read_text() + 'processes.tasks = { command = "work", servers = ["a", "b"] }\n')
    with pytest.raises(UserError, match=r'(?s)no app server is called "a".*This concerns the standby'):
        load(spec)
    write = (tmp_path / "colonnade.standby.toml").write_text
    write(OVERLAY + '[apps.web.processes.tasks]\nservers = ["s1"]\n')
    assert [list(load(spec, name).site.apps[0].processes[-1].servers) for name in (None, "standby")] == [
        ["a", "b"],
        ["s1"],
    ]


def test_the_digest_follows_the_apps_and_not_productions_own_servers(tmp_path):
    spec = write_pair(tmp_path)
    before = load(spec, "standby").site.partner.spec
    spec.write_text(spec.read_text().replace("203.0.113.13", "203.0.113.14"))
    assert load(spec, "standby").site.partner.spec == before
    spec.write_text(spec.read_text() + 'env.COLOUR = "red"\n')
    assert load(spec, "standby").site.partner.spec != before


@pytest.mark.parametrize("environment", [None, "standby"])
@pytest.mark.parametrize(
    ("overlay", "problem"),
    [
        (OVERLAY.replace('name = "shop-b"\n', ""), "needs a name of its own"),
        (OVERLAY.replace('"production"', '"prodction"'), 'did you mean "production"?'),
        (OVERLAY.replace('"production"', "[1]"), "expected the name of another environment"),
        (OVERLAY.replace('"production"', '"standby"'), "expected the name of another environment"),
        (OVERLAY.partition("[servers]")[0], "both sites have a server at 203.0.113.11"),
        (OVERLAY + '[backups]\nbucket = "other"\n', "both sites need the same bucket"),
        (OVERLAY + "[backups]\ndays = 0\n", "follows the backups in a bucket"),
        ('domain = "b.example.com"\n' + OVERLAY, "serves its partner's visitors"),
        (
            OVERLAY + '[apps.more]\npath = "app"\nwsgi = "shop:app"\nprefix = "/more"\n',
            "only one of the sites has more",
        ),
    ],
)
def test_a_standby_that_could_not_follow_is_refused_in_both_sites(tmp_path, environment, overlay, problem):
    with pytest.raises(UserError, match=r"colonnade\.standby\.toml:") as refusal:
        load(write_pair(tmp_path, overlay), environment)
    assert problem in str(refusal.value)


def test_a_site_has_one_standby(tmp_path):
    spec = write_pair(tmp_path)
    (tmp_path / "colonnade.third.toml").write_text(OVERLAY.replace("shop-b", "shop-c"))
    with pytest.raises(UserError, match="standby is in a pair with one of these sites already"):
        load(spec)


def test_the_spec_itself_names_no_partner(tmp_path):
    spec = write_pair(tmp_path, "")
    spec.write_text('partner = "standby"\n' + spec.read_text())
    with pytest.raises(UserError, match="only the overlay of a standby names a partner"):
        load(spec)


def test_in_the_lab_both_sites_share_a_network_and_the_labs_secrets(tmp_path):
    spec, network = write_pair(tmp_path), lab_network("shop")
    first, standby = load(spec, "lab"), load(spec, "lab-standby")
    assert [server.address for server in (*first.site.servers, *standby.site.servers)] == [
        *map(network.server, range(4))
    ]
    assert standby.is_lab and standby.secrets_path == first.secrets_path != load(spec).secrets_path
    assert standby.site.access.key == first.site.access.key
    assert first.site.partner.addresses == (network.server(3),)


def test_an_overlay_whose_name_begins_with_lab_stays_an_environment(tmp_path):
    spec = write_pair(tmp_path)
    (tmp_path / "colonnade.lab-standby.toml").write_text('name = "own"\n')
    own = load(spec, "lab-standby")
    assert not own.is_lab and own.site.servers[0].address == "203.0.113.11" and own.site.partner is None
