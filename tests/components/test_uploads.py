"""The folder of uploaded files: who may write to it, and what others know of it."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path

import pytest

from colonnade.build.archive import Member
from colonnade.build.uploads import linked
from colonnade.components.nginx.options import NginxOptions
from colonnade.components.pgbackrest.options import BackupOptions
from colonnade.components.uploads.api import uploads_unit
from colonnade.components.uploads.probes import read_mount
from colonnade.model.app import Bucket, Executable, Uploads
from colonnade.model.layout import OutboundPort
from colonnade.model.probe import Output, Status
from colonnade.model.resources import File, Program, Unit
from colonnade.onhost.programs.uploads.format import environment
from tests.sites import VAULT, design_of, example, file_of, with_options, with_uploads

MOUNT = "/srv/colonnade/web/uploads/files"


def test_no_password_is_needed_to_mount() -> None:
    design = design_of(with_uploads(example("trio")))
    unit = file_of(design, "a", "/etc/systemd/system/colonnade-uploads-web.service")
    assert "postgres://root@/web_uploads?host=%%2Frun%%2Fpgbouncer" in unit
    assert "local web_uploads root peer\n" in file_of(design, "a", "/etc/pgbouncer/hba.conf")


def test_the_app_may_write_above_the_mount_and_starts_after_it() -> None:
    unit = file_of(
        design_of(with_uploads(example("trio"))), "a", "/etc/colonnade/apps/web.units/colonnade-web@.service"
    )
    assert "ReadWritePaths=/srv/colonnade/web/uploads\n" in unit
    assert "After=colonnade-services-of-app@web.target\n" in unit
    target = file_of(design_of(example("trio")), "a", "/etc/systemd/system/colonnade-services-of-app@.target")
    assert uploads_unit(example("trio").apps[0]) in target.replace("%i", "web")


def test_only_app_servers_get_the_program() -> None:
    servers = design_of(with_uploads(example("guestbook"))).servers
    assert [name for name, server in servers.items() if list(server.all(Program))] == ["app1", "app2"]


def test_a_primary_can_announce_a_switchover_to_each_app_server() -> None:
    """In the lab's site with uploads every server is an app server, so its firewalls would let that through anyway."""
    design = design_of(with_uploads(example("guestbook")))
    urls = "http://10.0.0.31:8445/switchover http://10.0.0.32:8445/switchover"
    assert f"ENDPOINTS='{urls}'\n" in file_of(design, "db1", "/etc/colonnade/patroni/settings")
    rules = file_of(design, "app1", "/etc/nftables.conf").splitlines()
    assert [rule for rule in rules if "saddr" in rule and "8445" in rule and "10.0.0.41" in rule]


def test_an_own_build_of_juicefs_takes_the_place_of_ours() -> None:
    site = example("trio")
    uploads = Uploads("media", juicefs=Executable(Path("/opt/juicefs"), "0123456789abcdef"))
    design = design_of(replace(site, apps=(replace(site.apps[0], uploads=uploads),)))
    path = "/usr/local/lib/colonnade/juicefs-0123456789ab"
    assert [program.path for _, program in design.servers["a"].all(Program)] == [path]
    assert f"ExecStart={path} mount" in file_of(design, "a", "/etc/systemd/system/colonnade-uploads-web.service")


@pytest.mark.parametrize("scripts", [False, True])
def test_uploaded_pages_are_downloads_unless_the_spec_allows_scripts(scripts: bool) -> None:
    site = example("trio")
    uploads = Uploads("media", "/media/", scripts=scripts)
    design = design_of(replace(site, apps=(replace(site.apps[0], uploads=uploads),)))
    text = file_of(design, "a", "/etc/colonnade/uploads/nginx.conf")
    assert "add_header X-Content-Type-Options nosniff;" in text
    assert ("add_header Content-Disposition $disposition;" in text) is not scripts


def test_debians_nginx_does_not_start_on_an_app_server() -> None:
    units = {
        unit.name: unit.running for _, unit in design_of(with_uploads(example("guestbook"))).servers["app1"].all(Unit)
    }
    assert (units["nginx.service"], units["colonnade-uploaded-files.service"]) == (False, True)


def test_a_release_has_a_link_and_none_of_the_files() -> None:
    app = replace(example("trio").apps[0], uploads=Uploads("media"))
    members = linked(app, (Member("main.py", b""),))
    assert [(member.name, member.target) for member in members] == [("main.py", None), ("media", MOUNT)]


def test_without_a_url_only_the_app_can_have_a_file_sent() -> None:
    text = file_of(design_of(with_uploads(example("trio"), None)), "a", "/etc/nginx/nginx.conf")
    assert "location /media/" not in text
    assert "location /-/uploads/ {\n            internal;" in text


def test_an_app_may_name_the_file_that_nginx_sends() -> None:
    """Then the answer has no second Content-Disposition, which browsers refuse."""
    text = file_of(design_of(with_uploads(example("trio"), None)), "a", "/etc/nginx/nginx.conf")
    assert text.count("proxy_hide_header Content-Disposition;") == text.count("proxy_pass http://uploads;") == 2
    choice = 'map $sent_http_content_disposition $uploads_disposition {\n        default "";\n'
    assert f'{choice}        "" $upstream_http_content_disposition;' in text


def test_large_bodies_reach_the_app_as_they_come() -> None:
    """And fill no disk of a web server, whichever key allows them."""
    site, option = example("trio"), "proxy_request_buffering off;"
    own = replace(site, apps=(replace(site.apps[0], max_body="200m"),))
    for_all = with_options(site, NginxOptions.model_validate({"max_body": "200m"}))
    texts = [file_of(design_of(each), "a", "/etc/nginx/nginx.conf") for each in (site, own, for_all)]
    assert [option in text for text in texts] == [False, True, True]


def test_the_keys_of_a_bucket_are_in_a_file_that_only_root_reads(tmp_path: Path) -> None:
    site = example("trio")
    uploads = Uploads(
        "media", bucket=Bucket("https://storage.example.com:9000/media", "S3_ID", "S3_KEY", "fsn1", "PEM")
    )
    vault = replace(VAULT, values=(("S3_ID", "id"), ("S3_KEY", "it's")))
    design = design_of(replace(site, apps=(replace(site.apps[0], uploads=uploads),)), vault)
    files = {file.path: file for _, file in design.servers["a"].all(File)}
    keys, settings = files["/etc/colonnade/uploads/web.keys"], files["/etc/colonnade/uploads/web.json"]
    assert (keys.mode, keys.secret) == (0o600, True)
    assert files["/etc/colonnade/uploads/web-ca.pem"].content == "PEM"
    (tmp_path / "keys").write_text(keys.content)
    assert (
        environment(str(tmp_path / "keys")).items()
        >= {"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "it's"}.items()
    )
    assert "AWS_REGION=fsn1\nSSL_CERT_FILE=/etc/colonnade/uploads/web-ca.pem\n" in keys.content
    assert json.loads(settings.content)["options"]["trash-days"] == 30
    assert OutboundPort("uploads", "a", 9000) in design.layout.outbound_ports


@pytest.mark.parametrize(
    ("endpoint", "style", "in_host"),
    [
        ("fsn1.your-objectstorage.com", None, False),
        ("fsn1.your-objectstorage.com", "host", True),
        ("oss-eu-central-1.aliyuncs.com", None, True),
        ("cos.eu-frankfurt.myqcloud.com", None, True),
        ("cos.eu-frankfurt.myqcloud.com", "path", False),
    ],
)
def test_juicefs_names_the_bucket_as_the_storage_wants_it(endpoint: str, style: str | None, in_host: bool) -> None:
    site = example("trio")
    uploads = Uploads("media", bucket=Bucket(f"https://media.{endpoint}", "S3_ID", "S3_KEY", uri_style=style))
    design = design_of(replace(site, apps=(replace(site.apps[0], uploads=uploads),)))
    assert ("JFS_S3_VHOST_STYLE=1\n" in file_of(design, "a", "/etc/colonnade/uploads/web.keys")) == in_host


@pytest.mark.parametrize(("backups", "own", "kept"), [(14, None, 30), (60, None, 60), (60, 7, 7)])
def test_a_bucket_keeps_deleted_files_as_long_as_a_restore_may_want_them(
    backups: int, own: int | None, kept: int
) -> None:
    site = with_options(example("trio"), BackupOptions(days=backups))
    uploads = Uploads("media", bucket=Bucket("https://storage.example.com/media", "S3_ID", "S3_KEY"), days=own)
    design = design_of(replace(site, apps=(replace(site.apps[0], uploads=uploads),)))
    settings = json.loads(file_of(design, "a", "/etc/colonnade/uploads/web.json"))
    assert settings["options"]["trash-days"] == kept


def test_a_mount_that_hangs_is_not_taken_for_one_that_is_missing() -> None:
    assert read_mount("web", Output(124, ""))[0] is Status.UNKNOWN
    assert read_mount("web", Output(32, ""))[0] is Status.DOWN
    status, text, facts = read_mount("web", Output(0, "      Used  1B-blocks\n1073741824 10737418240\n"))
    assert (status, text, facts.uploads_of) == (Status.OK, "1 GB of 10 GB used", "web")
