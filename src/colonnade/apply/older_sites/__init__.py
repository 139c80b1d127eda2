"""Converts what a site of an older release has on its servers, once, as part of an apply.

Stored documents are converted when they are read: see `onhost/lib/document_versions.py` and `spec/secrets/contents.py`.
A site with one CA for all keeps it until `secrets rotate ca`: see `Vault.shared_ca`.
"""
