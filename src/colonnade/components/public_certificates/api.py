"""What other code may import of this component."""

from colonnade.components.public_certificates.account import CREDENTIALS, account_files, account_settings
from colonnade.components.public_certificates.bought import chain_and_key
from colonnade.components.public_certificates.dns import provider_settings
from colonnade.components.public_certificates.dns_providers import option_names
from colonnade.components.public_certificates.names import (
    FOLDER,
    ORDER_DUE,
    bought_names,
    bought_path,
    crt_list,
    has_public,
    ordered_names,
    thumbprint,
)
from colonnade.components.public_certificates.options import CertificateOptions, DnsTable

__all__ = [
    "CREDENTIALS",
    "FOLDER",
    "ORDER_DUE",
    "CertificateOptions",
    "DnsTable",
    "account_files",
    "account_settings",
    "bought_names",
    "bought_path",
    "chain_and_key",
    "crt_list",
    "has_public",
    "option_names",
    "ordered_names",
    "provider_settings",
    "thumbprint",
]
