"""A new project of Next.js on one server with two workers: the files of `init`, and the lines of the recipe."""

from __future__ import annotations

import html
import re
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.lab.conftest import standing
from tests.lab.curl import asked
from tests.lab.node_images import FULL, build_node
from tests.lab.podman import podman
from tests.lab.sites import COMMAND, LabSite, renamed
from tests.lab.waiting import until
from tests.sites import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1200)]
RECIPE = ROOT / "docs/recipes/frameworks/nextjs"
GENERATE = f"""FROM {FULL} AS generate
RUN npx --yes create-next-app@16 /shop --yes --ts --no-tailwind --no-eslint --skip-install --disable-git
RUN cd /shop && npm install --package-lock-only ioredis
FROM scratch
COPY --from=generate /shop /
"""


def write_site(project: Path) -> LabSite:
    project.mkdir()
    generate = ["podman", "build", f"--output=type=local,dest={project}", "--file=-", project]
    subprocess.run(generate, input=GENERATE, text=True, check=True)
    shutil.copytree(Path(__file__).with_name("app"), project / "app", dirs_exist_ok=True)
    (project / "app.json").write_text('{"env": {"NEXT_PUBLIC_TITLE": "shop"}}')
    site = LabSite(project / "colonnade.toml")
    site.run("init")
    site.spec.write_text(re.sub(r", [bc] = \"[\d.]+\"", "", site.spec.read_text()))
    renamed(site.spec)
    follow_recipe(project)
    return site


def follow_recipe(project: Path) -> None:
    blocks = dict(re.findall(r"(?s)```(\w+)\n(.*?)```", RECIPE.with_suffix(".md").read_text()))
    shutil.copytree(RECIPE, project, dirs_exist_ok=True)
    config, start = project / "next.config.ts", "NextConfig = {\n"
    config.write_text(config.read_text().replace(start, start + blocks["js"]))
    assert blocks["dockerfile"].strip() in (project / "Dockerfile").read_text()
    command = blocks["sh"].strip().replace("colonnade", str(COMMAND))
    subprocess.run(["sh", "-c", f"{command} -e lab"], cwd=project, check=True)


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabSite]:
    folder = tmp_path_factory.mktemp("nextjs")
    with podman(folder):
        build_node(folder)
        with standing(write_site(folder / "shop")) as site:
            yield site


def page(site: LabSite, path: str, *options: str) -> str:
    status, _, body = asked(site, site.session.site.domain, path, *options)
    assert status == 200, body
    return body


def seen(site: LabSite, path: str, name: str = "value") -> set[str]:
    """Returns what eight loads of a page say after `name=`."""
    return {re.findall(rf"{name}=([\w-]+);", page(site, path))[0] for _ in range(8)}


def test_both_workers_answer(site: LabSite) -> None:
    assert len(seen(site, "/cached", "port")) == 2


@pytest.mark.parametrize("path", ["/cached", "/prerendered"])
@pytest.mark.parametrize("by", ["tag", "path"])
def test_all_workers_show_one_value_and_then_the_next(site: LabSite, path: str, by: str) -> None:
    page(site, path)
    (before,) = seen(site, path)
    page(site, "/expire", "-d", path if by == "path" else path.lstrip("/"))
    until(lambda: before not in page(site, path), "the page stays", 10)
    (after,) = seen(site, path)
    assert after != before


def test_an_action_has_the_variable_of_the_build(site: LabSite) -> None:
    form = page(site, "/form")
    assert "title=shop;" in form
    inputs = re.findall(r'<input type="hidden" name="([^"]+)"(?: value="([^"]*)")?', form)
    fields = [word for name, value in inputs for word in ("--form-string", f"{name}={html.unescape(value)}")]
    status, headers, _ = asked(site, site.session.site.domain, "/form", *fields)
    assert (status, headers["location"]) == (303, "/?from=shop")


def test_the_workers_log_no_error(site: LabSite) -> None:
    assert re.findall(r".*(?:Error|Failed).*", site.run("logs", "-e", "lab", "--app", "web").stdout) == []
