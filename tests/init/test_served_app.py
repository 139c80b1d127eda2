"""The spec serves the app with its routes, under the site's name and with settings for production."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import FLASK, NODE, compose, initialised

CORE = {"shop/__init__.py": "", "shop/core.py": FLASK}


@pytest.mark.parametrize(
    ("source", "wsgi"),
    [
        ("from shop.core import app\nwith app.app_context():\n    app.register_blueprint(pages)", "serve:app"),
        ("from shop.core import app as site\nsite.register_blueprint(pages)", "serve:site"),
        ("from shop.core import app\nprint(app.url_map)", "shop.core:app"),
        ("from other import app\napp.register_blueprint(pages)", "shop.core:app"),
    ],
)
def test_the_module_that_adds_the_routes_is_served(tmp_path: Path, source: str, wsgi: str) -> None:
    assert initialised(tmp_path, CORE | {"serve.py": source}).app["wsgi"] == wsgi


def test_a_script_that_adds_to_an_app_with_routes_is_not_served(tmp_path: Path) -> None:
    files = {
        "app.py": f"{FLASK}app.register_blueprint(a)",
        "trace.py": "from app import app\napp.register_blueprint(b)",
    }
    assert initialised(tmp_path, files).app["wsgi"] == "app:app"


def test_an_app_that_imports_its_routes_is_served_itself(tmp_path: Path) -> None:
    files = {"shop/__init__.py": f"{FLASK}from shop import pages"}
    files |= {"shop/pages.py": "from shop import app\napp.register_blueprint(pages)"}
    assert initialised(tmp_path, files).app["wsgi"] == "shop:app"


@pytest.mark.parametrize("name", ["COOKIE_SECURE", "SECURE_COOKIES", "SESSION_COOKIE_SECURE"])
def test_cookies_for_plain_http_are_asked(tmp_path: Path, name: str) -> None:
    assert initialised(tmp_path, compose({"environment": {name: "False"}})).risks[name] == "review"


def test_rails_serves_its_assets(tmp_path: Path) -> None:
    files = {"Gemfile": "gem 'rails'", "config/environments/production.rb": "ENV['RAILS_SERVE_STATIC_FILES'].present?"}
    assert initialised(tmp_path, NODE | files).app["env"]["RAILS_SERVE_STATIC_FILES"] == "true"
