"""Packs a step of `onhost/steps/` that the agent cannot run, because it outlasts the connection or needs its pipes.

Such a step needs no program of the last `apply`.
"""

from __future__ import annotations

import base64
import shlex
from collections.abc import Callable
from functools import cache

from colonnade.model.sources import source_files, without_comments
from colonnade.onhost.lib import answers
from colonnade.onhost.lib.archives import pack_step

# Runs the archive in its first argument from memory: the disk may be full.
START = (
    "import binascii,os,sys;"
    'file=os.memfd_create("colonnade",0);'
    "os.write(file,binascii.a2b_base64(sys.argv[1]));"
    'os.execv(sys.executable,[sys.executable,"-IS",f"/proc/self/fd/{file}",*sys.argv[2:]])'
)


def step_program(step: Callable[..., object], *arguments: object) -> bytes:
    """Returns a zip file that Python runs: it calls the step."""
    files = {**source_files(answers.__name__), **source_files(step.__module__)}
    short = {path: without_comments(text) if path.endswith(".py") else text for path, text in files.items()}
    return pack_step(short, step.__module__, step.__name__, *arguments)


@cache
def step_command(step: Callable[..., object]) -> str:
    """Returns a shell command that carries the step's program. The step gets the words that follow the command."""
    return shlex.join(["/usr/bin/python3", "-IS", "-c", START, base64.b64encode(step_program(step)).decode()])
