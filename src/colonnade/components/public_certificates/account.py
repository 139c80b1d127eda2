"""What a program on a load balancer needs to order certificates with the site's account at its CA."""

from __future__ import annotations

from colonnade.components.public_certificates.names import account_key
from colonnade.components.public_certificates.options import CertificateOptions
from colonnade.components.shared.programs import python_program
from colonnade.model.layout import Layout
from colonnade.model.resources import File
from colonnade.onhost.programs.public_certificates.settings import (
    OrderSettings,
)

CREDENTIALS = ("account.pem", "seed", "eab")
"""Files that only root may read. systemd hands them to the program."""


def account_files(layout: Layout, root: str) -> list[File]:
    """Returns the credentials, the CA's certificate and the program `order`, all in the folder `root`."""
    # Here, not above: most sites have no such account, and cryptography takes long to load.
    from colonnade.components.shared.private_keys import as_pem

    options, vault = layout.site.option(CertificateOptions), layout.vault
    key, seed = as_pem(account_key(vault, options)), vault.derive("certificates", 32).hex()
    binding = (vault.value(options.eab.key) or "") if options.eab else ""
    secrets = zip(CREDENTIALS, (key, seed, binding), strict=True)
    return [
        *(File(f"{root}/{name}", text, mode=0o600, secret=True) for name, text in secrets),
        *([File(f"{root}/ca.pem", options.ca)] if options.ca else []),
        *python_program(f"{root}/order", "public_certificates.order"),
    ]


def account_settings(options: CertificateOptions, root: str) -> OrderSettings:
    """Returns what `order` reads from the settings.json in the folder `root`."""
    return {
        "directory": options.directory,
        "ca": f"{root}/ca.pem" if options.ca else None,
        "email": options.email,
        "eab": options.eab.id if options.eab else None,
        "profile": options.profile,
    }
