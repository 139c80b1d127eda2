"""What other code may import of this component."""

from colonnade.components.tls.authorities import LIFE, SKEW, ca_certificate, trusted
from colonnade.components.tls.leaf import issue

__all__ = ["LIFE", "SKEW", "ca_certificate", "issue", "trusted"]
