"""The units that `apply` started before 0.4 become a generation."""

import json

from colonnade.upgrade.steps.app_units import adopt_app, older_processes, without_app

UNITS = ("colonnade-web@1.service", "colonnade-web@2.service", "colonnade-web-queue@1.service")


def test_a_server_knows_the_processes_of_that_time_until_it_has_new_settings(bench):
    machine = bench.world.machines["app1"]
    manifest = {"units": {unit: {"component": "app"} for unit in UNITS}, "files": {}}
    for template in ("colonnade-web@.service", "colonnade-web-queue@.service"):
        (machine.folder / "units" / template).write_text("# managed\n[Unit]\n")
    (machine.root / "releases/old").mkdir()
    (machine.root / "current").symlink_to("releases/old")
    assert bench.world.run("app1", older_processes, "web", manifest) == ["queue"]

    # The second run follows an interruption before the manifest was saved.
    for _ in range(2):
        bench.world.run("app1", adopt_app, "web", manifest)
    index = json.loads((machine.root / "settings/current/web.json").read_text())
    assert (index["workers"], index["processes"]) == (2, {"queue": {"count": 1, "overlap": False}})
    adopted = without_app("web", manifest)
    assert not adopted["units"] and bench.world.run("app1", older_processes, "web", adopted) == ["queue"]

    bench.write_settings()
    assert bench.world.run("app1", older_processes, "web", adopted) is None
