"""Where a sequence goes on after its database has gone back."""

import pytest

from colonnade.operations.sequences.targets import Former, Sequence, choose_targets

DOWN = {"increment": -2, "lowest": -(2**63), "highest": -1}


@pytest.mark.parametrize(
    ("sequence", "former", "knowledge", "last"),
    [
        pytest.param(Sequence("s", 33), 50, Former.COMPLETE, 50, id="known"),
        pytest.param(Sequence("s", 33), 1, Former.COMPLETE, None, id="ahead by what PostgreSQL skips"),
        pytest.param(Sequence("s", 500), 7, Former.COMPLETE, 1_000_500, id="restarted later"),
        pytest.param(Sequence("s", 500), None, Former.COMPLETE, 1_000_500, id="dropped later"),
        pytest.param(Sequence("s", 500), None, Former.PARTIAL, 1_000_500, id="lost"),
        pytest.param(Sequence("s", 500), 1_000_600, Former.PARTIAL, 2_000_600, id="lost twice"),
        pytest.param(Sequence("s", 10**9), None, Former.PARTIAL, 2 * 10**9, id="busy"),
        pytest.param(Sequence("s", 2**31 - 1001, filled=4, referring=4), None, Former.PARTIAL, 2**31 - 901, id="full"),
        pytest.param(Sequence("s", 767, referring=2), None, Former.PARTIAL, 3967, id="a small foreign key"),
        pytest.param(Sequence("s", 40_000, referring=2), None, Former.PARTIAL, 1_040_000, id="an outgrown one"),
        pytest.param(Sequence("s", 3, highest=7, cycles=True), None, Former.PARTIAL, None, id="cycles"),
        pytest.param(Sequence("s", -1, **DOWN), -91, Former.COMPLETE, -91, id="descends"),
        pytest.param(Sequence("s", -1, **DOWN), None, Former.PARTIAL, -2_000_001, id="descends, lost"),
        pytest.param(Sequence("s", 500), 900, Former.UNRELATED, 900, id="an older dump"),
        pytest.param(Sequence("s", 500), 7, Former.UNRELATED, None, id="a larger dump"),
        pytest.param(Sequence("s", 500), None, Former.UNRELATED, None, id="a first import"),
    ],
)
def test_a_sequence_passes_all_that_it_may_have_given_out(sequence, former, knowledge, last):
    targets = choose_targets([sequence], {} if former is None else {"s": former}, knowledge)
    assert (targets.values.get("s"), targets.warnings) == (last, [])


def test_a_value_that_the_earlier_column_cannot_take_is_named():
    targets = choose_targets([Sequence("s", 500, filled=2, referring=2)], {"s": 40_000}, Former.COMPLETE)
    assert not targets.values and "40000 is beyond its range" in targets.warnings[0]
