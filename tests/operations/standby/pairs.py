"""The lab's pair of sites as files, without machines."""

import shutil
from dataclasses import replace

from colonnade.spec import load
from tests.sites import ROOT, VAULT, design_of

OVERLAY = 'name = "shop-b"\npartner = "production"\n[servers]\ninherit = false\nall = { s1 = "198.51.100.7" }\n'
THREE_SERVERS = OVERLAY.replace("[servers]", 'vip = "198.51.100.20"\n[servers]').replace(
    " }", ', s2 = "198.51.100.8", s3 = "198.51.100.9" }'
)
SECRETS = replace(VAULT, values=(("S3_ID", "id"), ("S3_KEY", "key"), ("BACKUP_PASSPHRASE", "phrase")))


def write_pair(folder, overlay=OVERLAY):
    shutil.copytree(ROOT / "tests/lab/standby/site", folder, dirs_exist_ok=True)
    (folder / "colonnade.standby.toml").write_text(overlay)
    return folder / "colonnade.toml"


def designed(spec, environment=None):
    return design_of(load(spec, environment).site, SECRETS)
