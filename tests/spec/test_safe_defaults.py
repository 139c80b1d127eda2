"""The shortest spec is the safe spec, and a spec that states a value keeps it."""

from dataclasses import replace

import pytest

from colonnade.components.databases.api import roles_sql
from colonnade.errors import UserError
from colonnade.spec import load
from tests.golden.running_server import SITE
from tests.sites import VAULT, design_of, file_of


def site_with(folder, keys=""):
    spec = folder / "colonnade.toml"
    spec.write_text(f'{SITE}\n[apps.web]\npath = "."\nwsgi = "shop:app"\n{keys}\n')
    return load(spec).site


def test_an_app_without_keys_gets_the_safe_values(tmp_path):
    design = design_of(site_with(tmp_path))
    (app,) = design.layout.site.apps
    assert (app.database.pool, app.limit_requests, app.watch, app.restart_after_failover) == ("session", True, 30, True)
    assert 'ICU_LOCALE "en-US"' in roles_sql(design.layout)
    assert "maxmemory-policy noeviction" in file_of(design, "a", "/etc/colonnade/valkey/apps/web/live.conf")
    assert all(f"tcp dport {port} accept" in file_of(design, "a", "/etc/nftables.conf") for port in (465, 587))


def test_the_locale_c_sorts_by_code_point(tmp_path):
    assert "ICU_LOCALE" not in roles_sql(design_of(site_with(tmp_path, 'database.locale = "C"')).layout)


@pytest.mark.parametrize(
    ("keys", "of_file", "length"), [("", 32, 32), ("", 64, 64), ("secret_key_length = 32", 64, 32)]
)
def test_a_key_has_the_length_with_which_its_secrets_file_began(tmp_path, keys, of_file, length):
    app = site_with(tmp_path, keys).apps[0]
    (key,) = replace(VAULT, secret_key_length=of_file).secret_keys(app.name, app.secret_key_length)
    assert len(key) == length


@pytest.mark.parametrize(
    ("line", "once", "signal", "drain"),
    [
        ('tasks = "celery -A shop worker -Q beat"', False, "SIGTERM", 3600),
        ('tasks = "rq worker --with-scheduler"', False, "SIGTERM", 3600),
        ('ticks = "celery -A shop beat"', True, "SIGTERM", None),
        ('clock = "python main.py"', True, "SIGTERM", None),
        ('tasks = "celery -A shop worker -B"', True, "SIGTERM", None),
        ('tasks = "python manage.py run_huey"', True, "SIGINT", None),
        ('tasks = "python manage.py run_huey --no-periodic"', False, "SIGINT", 3600),
        ('clock = { command = "run_huey", once = false, stop_signal = "SIGHUP", drain = 9 }', False, "SIGHUP", 9),
        ('tasks = { command = "work", overlap = false }', False, "SIGTERM", None),
        ('tasks = "work"\ndrain = 5', False, "SIGTERM", None),
    ],
)
def test_a_process_gets_its_defaults_from_its_command(tmp_path, line, once, signal, drain):
    (process,) = site_with(tmp_path, f"processes.{line}").apps[0].processes
    assert (process.once, process.stop_signal, process.drain) == (once, signal, drain)


def test_several_copies_of_a_scheduler_need_a_decision(tmp_path):
    with pytest.raises(UserError, match="each copy would start every periodic task"):
        site_with(tmp_path, 'processes.tasks = { command = "celery -A shop worker -B", count = 2 }')
