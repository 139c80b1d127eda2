"""The real podman and the real docker make the same release of a Dockerfile."""

from __future__ import annotations

import platform
import shutil
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from colonnade.build.bundle import Bundle, build
from colonnade.build.wheels import Target
from colonnade.errors import UserError
from colonnade.model.app import App
from colonnade.model.container_image import ContainerImage
from tests.lab.docker import docker
from tests.lab.podman import DEBIAN, import_debian, podman

pytestmark = [pytest.mark.lab, pytest.mark.timeout(900)]
Build = Callable[[str, str, ContainerImage], Bundle]

PLAIN = ContainerImage(dockerfile="Dockerfile")
EMPTY_BASE = """\
FROM scratch
COPY busybox /bin/busybox
CMD ["/bin/busybox", "httpd", "-f"]
"""
STAGES = f"""\
FROM {DEBIAN} AS build
ARG GREETING
RUN echo "$GREETING" >/greeting
FROM {DEBIAN} AS live
ENV ZONE=UTC MODE=development
ENV PATH=/app/bin:$PATH ZONE=CET
WORKDIR /app
COPY --from=build /greeting .
COPY --chown=33:33 . .
RUN ln greeting hard && ln -s greeting soft && mkdir empty && rm /etc/motd
VOLUME /data
USER www-data
ENTRYPOINT ["env"]
CMD ./busybox httpd -f -p $PORT
FROM live AS test
RUN touch /tmp/tested
"""
SECRET = f"""\
FROM {DEBIAN}
RUN --mount=type=secret,id=TOKEN sha256sum /run/secrets/TOKEN >/checksum
CMD ["sleep", "infinity"]
"""


@pytest.fixture(scope="module")
def engines(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, dict[str, str]]]:
    """The variables that choose each. Both have the same base image."""
    folder = tmp_path_factory.mktemp("engines")
    # What podman mounts into a build stays in the image as an empty file.
    with podman(folder, mounted=()), docker(folder) as variables:
        import_debian(folder)
        subprocess.run(["podman", "save", f"--output={folder}/debian.tar", DEBIAN], check=True)
        subprocess.run(["docker", "load", f"--input={folder}/debian.tar"], env=variables, check=True)
        yield {"podman": {}, "docker": variables}


@pytest.fixture
def make(engines: dict[str, dict[str, str]], tmp_path: Path) -> Build:
    folder = tmp_path / "shop"
    folder.mkdir()
    shutil.copy(str(shutil.which("busybox")), folder)

    def made(engine: str, dockerfile: str, image: ContainerImage) -> Bundle:
        (folder / "Dockerfile").write_text(dockerfile)
        with pytest.MonkeyPatch.context() as patch:
            for name, value in engines[engine].items():
                patch.setenv(name, value)
            app, targets = App("engines", folder, image=image), (Target("3.13", platform.machine()),)
            return build(app, print, targets, cache=tmp_path / engine, secret=lambda name: f"value of {name}")

    return made


def files(bundle: Bundle) -> set[tuple[str, bytes, bool, str | None]]:
    (root,) = bundle.of("root")
    return {(member.name, member.read()[:500], member.executable, member.target) for member in root.members}


@pytest.mark.parametrize(
    ("dockerfile", "image"),
    [
        (EMPTY_BASE, PLAIN),
        (STAGES, ContainerImage(dockerfile="Dockerfile", target="live", build_args=(("GREETING", "hello"),))),
        (SECRET, ContainerImage(dockerfile="Dockerfile", build_secrets=("TOKEN",))),
    ],
    ids=["empty base", "stages", "secret"],
)
def test_both_give_the_same_release(make: Build, dockerfile: str, image: ContainerImage) -> None:
    of_podman, of_docker = make("podman", dockerfile, image), make("docker", dockerfile, image)
    assert files(of_podman) ^ files(of_docker) == set()
    assert of_podman.release == of_docker.release


@pytest.mark.parametrize("engine", ["podman", "docker"])
def test_a_failed_build_shows_the_output_of_its_step(make: Build, engine: str) -> None:
    with pytest.raises(UserError, match=f"{engine} build failed") as caught:
        make(engine, f"FROM {DEBIAN}\nRUN cat /lost\n", PLAIN)
    assert "/lost: No such file" in caught.value.detail
