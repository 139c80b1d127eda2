"""A Django project with a package that needs a compiler runs from the Dockerfile that `init` writes."""

from __future__ import annotations

import re

import pytest

from tests.lab.conftest import standing
from tests.lab.curl import asked
from tests.lab.django_projects import run_tool
from tests.lab.podman import build_python, podman
from tests.lab.sites import LabSite, renamed

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]
DJANGO = "django==5.2.9"


def test_the_admin_is_served_with_its_static_files_and_its_tables(tmp_path):
    (project := tmp_path / "compiled").mkdir()
    run_tool(project, DJANGO, "django-admin", "startproject", "mysite", ".")
    (project / "requirements.txt").write_text(f"{DJANGO}\npython-ldap==3.4.4\n")
    with (project / "mysite/settings.py").open("a") as settings:
        settings.write("import ldap\n")
    site = LabSite(project / "colonnade.toml")
    site.run("init")
    spec = site.spec.read_text()
    assert 'dockerfile = "Dockerfile"' in spec
    site.spec.write_text(re.sub(r", [bc] = \"[\d.]+\"", "", spec))
    renamed(site.spec)

    with podman(tmp_path):
        build_python(tmp_path)
        with standing(site):
            host = site.session.site.domain
            status, _, page = asked(site, host, "/admin/login/")
            assert status == 200
            assert asked(site, host, re.search(r'"(/static/[^"]+\.css)"', page)[1])[0] == 200
            assert site.run("psql", "-e", "lab", "--", "-Atc", "SELECT count(*) FROM auth_user").stdout.strip() == "0"
