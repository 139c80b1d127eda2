"""All that colonnade knows of its older releases: docs/design/upgrade.md.

`migrations.py` converts stored data, `changed_defaults.py` lists the defaults that a release has changed, and
`review.py` tells a plan about both. `steps/` runs on servers.
"""
