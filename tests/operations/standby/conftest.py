import pytest

from colonnade.spec import load
from tests.operations.standby import world as simulation
from tests.operations.standby.pairs import THREE_SERVERS, write_pair
from tests.operations.standby.world import World

pytest.register_assert_rewrite("tests.operations.standby.faults")


@pytest.fixture(scope="module")
def specs(tmp_path_factory):
    spec = write_pair(tmp_path_factory.mktemp("pair"), THREE_SERVERS)
    return load(spec), load(spec, "standby")


@pytest.fixture
def new_world(specs, monkeypatch):
    simulation.install(monkeypatch)

    def new_world():
        """The members of the standby have replayed different amounts, and the one in the middle has most."""
        world = World(*specs)
        for name, behind in (("s1", 9), ("s3", 5)):
            world.new.servers[name].commits -= behind
        return world

    return new_world
