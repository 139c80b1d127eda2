"""In the lab the operator's computer is the servers' as well."""

from __future__ import annotations

import os
import subprocess
import sys

# A process cannot take its niceness back, so each environment has its own.
GIVE_WAY = """
import os
from types import SimpleNamespace as Session
from colonnade.cli.common.session import lower_priority
for is_lab in (True, False):
    if os.fork() == 0:
        for _ in range(2):
            lower_priority(Session(loaded=Session(is_lab=is_lab)))
        print(os.nice(0), flush=True)
        os._exit(0)
    os.wait()
"""


def test_visitors_come_before_the_operator_in_the_lab_alone() -> None:
    done = subprocess.run([sys.executable, "-c", GIVE_WAY], capture_output=True, text=True, check=True)
    usual = os.nice(0)
    assert [int(niceness) for niceness in done.stdout.split()] == [max(10, usual), usual]
