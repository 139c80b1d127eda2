"""What a restore does to the uploaded files."""

import pytest

from colonnade.operations.uploads import mounts
from tests.operations.dumps.conftest import databases as databases
from tests.operations.dumps.conftest import root as root
from tests.operations.dumps.conftest import running as running


@pytest.mark.lab
def test_two_restores_to_one_state_never_give_content_the_same_number(databases):
    """With the same number, a server reads the content of another file from its cache."""

    def restore(number):
        state = f"CREATE TEMP TABLE jfs_counter AS SELECT 'nextChunk' AS name, {number}::bigint AS value;"
        return int(databases.primary.sql(f"{state}\n{mounts.SKIP_NUMBERS}\nSELECT value FROM jfs_counter"))

    first, second = restore(4097), restore(4097)
    third, fourth = restore(second), restore(second)
    assert 4097 < first < second < third < fourth
    assert restore(2 * fourth) > 2 * fourth, "the clock may have been set back"
