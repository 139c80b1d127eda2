"""The account that runs the tests stands in for an app's, which has a group of the same name."""

import os
from grp import getgrgid
from pwd import getpwuid

import pytest


def own_account():
    name = getpwuid(os.getuid()).pw_name
    if getgrgid(os.getgid()).gr_name != name:
        pytest.skip(f"the user {name} has no group of that name")
    return name
