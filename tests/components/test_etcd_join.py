"""What a member of etcd does before it starts."""

import pytest

from colonnade.onhost.programs.etcd.join import Cluster, choose_start
from colonnade.onhost.programs.etcd.membership import Member

WITHOUT_IT = Cluster("url", [], None)
ADDED, STARTED = (Cluster("url", [], Member("1", "", "peer", has_started, False)) for has_started in (False, True))


@pytest.mark.parametrize(
    ("cluster", "has_data", "has_database", "start"),
    [
        (None, False, False, "as it is"),
        (None, True, True, "as it is"),
        (None, False, True, "refuse"),
        (STARTED, True, True, "as it is"),
        (WITHOUT_IT, True, True, "replace data"),
        (STARTED, False, True, "replace member"),
        (ADDED, False, False, "join"),
        (WITHOUT_IT, False, True, "join"),
    ],
)
def test_the_start_follows_from_the_cluster_and_the_disk(cluster, has_data, has_database, start):
    assert choose_start(cluster, has_data=has_data, has_database=has_database) == start


@pytest.mark.parametrize(
    ("cluster", "start"), [(None, "as it is"), (STARTED, "replace member"), (WITHOUT_IT, "replace data")]
)
def test_bad_data_is_given_up_only_while_the_others_have_a_quorum(cluster, start):
    assert choose_start(cluster, has_data=True, has_database=True, is_bad=True) == start
