"""A lab's site has its buckets on the lab's S3 server, or on the user's own, and never at production's provider."""

import re
from unittest.mock import Mock

import pytest

from colonnade.cli import lab as commands
from colonnade.components.pgbackrest.api import BackupOptions
from colonnade.errors import UserError
from colonnade.operations.lab_bucket import make_up_keys, played_buckets
from colonnade.spec import load
from colonnade.spec.lab_buckets import BUCKET_CA, LabBucket
from colonnade.spec.lab_network import lab_network
from colonnade.spec.secrets.store import set_secret, stored_values
from tests.operations.standby.pairs import write_pair

NETWORK = lab_network("shop")
UPLOADS = '[apps.web.uploads]\npath = "media"\nbucket = "{}"\naccess_key = "MEDIA_ID"\nsecret_key = "MEDIA_KEY"\n'


def with_uploads(folder, url="https://shop-media.fsn1.your-objectstorage.com"):
    spec = write_pair(folder)
    spec.write_text(re.sub(r"(?m)^uploads = .*\n", "", spec.read_text()) + UPLOADS.format(url))
    return spec


@pytest.mark.parametrize("environment", ["lab", "lab-standby"])
@pytest.mark.parametrize(
    "url",
    [
        "https://shop-media.fsn1.your-objectstorage.com",
        "https://s3.example.com:9000/shop-media",
        f"https://{NETWORK.prefix}.example.com/shop-media",
    ],
)
def test_both_sites_get_the_labs_server_and_its_ca(tmp_path, environment, url):
    spec = with_uploads(tmp_path, url)
    state = load(spec, "lab").state
    state.mkdir(parents=True)
    (state / BUCKET_CA).write_text("PEM")
    site = load(spec, environment).site
    backups, uploads = site.option(BackupOptions), site.apps[0].uploads.bucket
    assert (backups.endpoint, backups.style, backups.ca) == (NETWORK.bucket, "path", "PEM")
    assert (uploads.url, uploads.is_host_style, uploads.ca) == (f"https://{NETWORK.bucket}/shop-media", False, "PEM")
    assert load(spec).site.apps[0].uploads.bucket.url == url


def test_an_overlay_keeps_a_server_of_the_users_own(tmp_path):
    spec, own = with_uploads(tmp_path), f"{NETWORK.gateway}:9443"
    overlay = tmp_path / "colonnade.lab.toml"
    overlay.write_text(f'[backups]\nendpoint = "{own}"\n')
    assert load(spec, "lab").site.option(BackupOptions).endpoint == own
    assert set(played_buckets(load(spec, "lab"))) == {LabBucket("shop-media", "MEDIA_ID", "MEDIA_KEY")}
    overlay.write_text(overlay.read_text() + UPLOADS.format(f"https://{own}/media"))
    assert load(spec, "lab").site.apps[0].uploads.bucket.url == f"https://{own}/media"
    assert not played_buckets(load(spec, "lab"))


def test_the_lab_makes_up_the_keys_that_are_not_set(tmp_path):
    loaded = load(with_uploads(tmp_path), "lab")
    set_secret(loaded, "S3_ID", "mine")
    make_up_keys(loaded)
    values = dict(stored_values(loaded))
    assert values.keys() == {"S3_ID", "S3_KEY", "MEDIA_ID", "MEDIA_KEY"} and values["S3_ID"] == "mine"
    make_up_keys(loaded)
    assert stored_values(loaded) == values and not load(loaded.path).secrets_path.exists()


def test_a_lab_runs_without_a_standby_whose_server_has_the_name_of_another(tmp_path):
    spec = write_pair(tmp_path)
    name = load(spec).site.servers[0].name
    overlay = tmp_path / "colonnade.standby.toml"
    overlay.write_text(overlay.read_text().replace(f"{load(spec, 'standby').site.servers[0].name} ", f"{name} "))
    assert load(spec, "lab").site.partner is None
    with pytest.raises(UserError, match=f"the lab has one machine {name} for both sites"):
        load(spec, "lab-standby")


def test_lab_up_gives_the_lab_its_bucket_and_its_standby(tmp_path, monkeypatch):
    spec = write_pair(tmp_path)
    for name in ("obtain_root", "require_fit_computer", "rough", "lab", "spec_of"):
        monkeypatch.setattr(commands, name, Mock())
    monkeypatch.setattr(commands, "_start_machines", start := Mock())
    commands.up(spec, bare=True)
    (session,) = start.call_args.args
    assert played_buckets(session.loaded) and session.vault.value("S3_KEY") and session.site.partner
    assert load(spec, "lab").site == session.site
