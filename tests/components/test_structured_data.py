"""The form of the secret that each forwarded log line carries."""

from dataclasses import replace

import pytest

from colonnade.components.forwarding.api import token_notes
from colonnade.components.forwarding.options import ForwardOptions
from tests.sites import VAULT, example, with_options


@pytest.mark.parametrize(
    ("token", "is_valid"),
    [
        ('[service@32473 token="hush"]', True),
        ('[hush@41058 tag="a\\]b"][other@32473]\n', True),
        ("[0a1b2c3d-0a1b-0a1b-0a1b-0a1b2c3d4e5f@41058]", True),
        ("hush", False),
        ("[service@32473 token=hush]", False),
    ],
)
def test_a_token_that_is_not_structured_data_gets_a_warning(token, is_valid):
    options = ForwardOptions.model_validate({"logs": {"host": "logs.example.com:6514", "structured_data": "TOKEN"}})
    notes = list(token_notes(with_options(example("trio"), options), replace(VAULT, values=(("TOKEN", token),))))
    assert len(notes) == (0 if is_valid else 1)
    assert "hush" not in str(notes)
