#!/usr/bin/python3 -IBS
# managed by colonnade: change colonnade.toml and apply, not this file
"""serve APP: answers the requests of a deploy key, with the copy of the on-host code beside this file."""

import os
import sys

if __name__ == "__main__":
    folder = os.path.dirname(os.path.abspath(__file__))
    sys.path.insert(0, folder)
    from colonnade.onhost.programs.deploy_keys.deploy_key import serve

    os.chdir("/")
    os.umask(0o022)
    sys.exit(serve(f"{folder}/accounts/{sys.argv[1]}/grant.json"))
