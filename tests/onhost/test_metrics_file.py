"""The files of metrics that node-exporter reads."""

import os

import pytest

from colonnade.onhost.lib.metrics import Sample, as_text, write_metrics


def test_samples_of_one_name_stand_together_below_their_help():
    samples = [Sample("a", 1.5, {"x": 'say "hi"\\\n'}), Sample("b", True), Sample("a", 1.7e9)]
    assert as_text(samples, {"a": "First.", "b": "Second."}).splitlines() == [
        "# HELP a First.",
        "# TYPE a gauge",
        r'a{x="say \"hi\"\\\n"} 1.5',
        "a 1700000000",
        "# HELP b Second.",
        "# TYPE b gauge",
        "b 1",
    ]


def test_a_name_may_lack_its_help_or_also_its_type():
    assert as_text([Sample("a", 100), Sample("b", 0)], {"a": ""}) == "# TYPE a gauge\na 100\nb 0\n"


def test_a_file_is_replaced_only_if_its_text_changes(tmp_path):
    path = tmp_path / "a.prom"
    write_metrics(str(path), [Sample("a", 1)], {})
    with path.open() as first:
        write_metrics(str(path), [Sample("a", 1)], {})
        assert os.fstat(first.fileno()).st_nlink == 1
        write_metrics(str(path), [Sample("a", 2)], {})
        assert (first.read(), path.read_text()) == ("a 1\n", "a 2\n")
    assert list(tmp_path.iterdir()) == [path]


@pytest.mark.parametrize("options", [{}, {"durable": True}])
def test_only_a_durable_write_waits_for_the_disk(tmp_path, monkeypatch, options):
    synced = []
    monkeypatch.setattr(os, "fsync", synced.append)
    write_metrics(str(tmp_path / "a.prom"), [Sample("a", 1)], {}, **options)
    assert bool(synced) == bool(options)
