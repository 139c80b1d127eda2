"""What holds for every test."""

from __future__ import annotations

import gc
import os
import signal

import pytest
from hypothesis import HealthCheck, settings

# An assertion in one of its helpers shows its values, too.
pytest.register_assert_rewrite("tests.lab")

# Designs of whole sites live as long as the tests do; looking through them for garbage as often as Python does by
# itself took a tenth of the time.
gc.set_threshold(200_000, 50, 1000)

# How long an example takes says more about the other programs on this computer than about the code.
settings.register_profile("any computer", deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.load_profile("any computer")

# Output is compared as it is in a pipe, whatever terminal the tests are started from.
for name in ("FORCE_COLOR", "CLICOLOR_FORCE", "TTY_COMPATIBLE", "TTY_INTERACTIVE", "COLUMNS", "LINES"):
    os.environ.pop(name, None)

# A shell starts a background job with SIGINT ignored. Commands would inherit that, and tests end some with Ctrl-C.
signal.signal(signal.SIGINT, signal.default_int_handler)
