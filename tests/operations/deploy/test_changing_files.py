"""Files that change between the build of a release and its upload: a log, an editor's backup, a data file."""

from __future__ import annotations

import pytest

from colonnade.build.source_tree import IN_MEMORY, read_source
from colonnade.errors import UserError
from tests.operations.deploy.bench import Bench


def shipped(bench: Bench, name: str) -> str:
    return (bench.world.machines["app1"].root / "current/app" / name).read_text()


def test_servers_get_what_was_read_first(bench: Bench) -> None:
    log = "x" * (IN_MEMORY + 1)
    bench.write(main="first", big="x" * (IN_MEMORY + 1), gone="backup")
    bundle = bench.built()
    bench.write(main="second", big=f"{log}more")
    (bench.folder / "gone").unlink()
    bench.ship(bundle)
    assert (shipped(bench, "main"), shipped(bench, "gone"), shipped(bench, "big")) == ("first", "backup", log)


def test_a_large_file_that_was_rewritten_is_named(bench: Bench) -> None:
    bench.write(big="x" * (IN_MEMORY + 1))
    bundle = bench.built()
    bench.write(big="y" * (IN_MEMORY + 1))
    with pytest.raises(UserError) as caught:
        bench.ship(bundle)
    assert str(caught.value) == (
        f"{bench.folder}/big: changed while the release was built; nothing was changed\n"
        "  try: deploy again, or name it in .colonnadeignore if the app does not need it"
    )


def test_a_file_that_is_gone_since_the_folder_was_listed(bench: Bench, monkeypatch: pytest.MonkeyPatch) -> None:
    bench.write(backup="x")

    def vanishing(name: str) -> bool:
        (bench.folder / "backup").unlink(missing_ok=True)
        return False

    monkeypatch.setattr("colonnade.build.source_tree.has_private_name", vanishing)
    assert "backup" not in [member.name for member in read_source(bench.folder).members]
