"""Signs that a spec may not work on the site, each beside a like project without it."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.init.projects import (
    assert_only_faulty_is_asked,
    compose,
    django,
    image,
)

LOGIN = "from django.contrib.auth.decorators import login_required\n"
MEDIA = "MEDIA_ROOT = TOP / 'files'\nMEDIA_URL = '/f/'\n"
Files = dict[str, str]


def entry(line: str) -> Files:
    return django() | {"wiki/wsgi.py": f"{line}\napplication = get_wsgi_application()"}


def worker(command: str) -> Files:
    return compose({"ports": ["3000"]}, jobs={"build": ".", "command": command})


PAIRS: list[tuple[str, str, Files, Files]] = [
    ("DJANGO_SETTINGS_MODULE", "failure", django() | {"wiki/settings.py": "def helper(): ..."}, django()),
    (
        "DJANGO_SETTINGS_MODULE",
        "failure",
        entry("os.environ['DJANGO_SETTINGS_MODULE'] = 'wiki.settings'"),
        entry("os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'wiki.settings')"),
    ),
    ("django-configurations", "exposure", entry("from configurations.wsgi import get_wsgi_application"), django()),
    (
        "MEDIA_URL",
        "exposure",
        django(MEDIA, LOGIN) | {"wiki/clone.py": "clone(settings.MEDIA_ROOT)"},
        django(MEDIA, f"{LOGIN}static(settings.MEDIA_URL, document_root=settings.MEDIA_ROOT)"),
    ),
    (
        "migration of ENTRYPOINT",
        "failure",
        image("COPY boot.sh /bin/begin\nENTRYPOINT begin") | {"boot.sh": "shop migrate"},
        image("COPY boot.sh /bin/other\nENTRYPOINT begin") | {"boot.sh": "shop migrate"},
    ),
    ("jobs", "failure", worker("sh -c 'npm run migrate && npm start'"), worker("npm run migrate")),
    (
        "/srv/shop",
        "data loss",
        compose({"volumes": ["./shop:/srv/shop"]}) | {"shop/uploaded.py": ""},
        compose({"volumes": ["./shop:/srv/shop"]}) | {"shop/__init__.py": ""},
    ),
]


@pytest.mark.parametrize(("name", "risk", "faulty", "sound"), PAIRS, ids=[pair[0] for pair in PAIRS])
def test_it_is_asked_only_with_the_sign(tmp_path: Path, name: str, risk: str, faulty: Files, sound: Files) -> None:
    assert_only_faulty_is_asked(tmp_path, name, risk, faulty, sound)
