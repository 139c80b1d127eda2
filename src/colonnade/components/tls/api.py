"""What other code may import of this component."""

from colonnade.components.tls.authorities import LIFE, SKEW, ca_certificate, trusted
from colonnade.components.tls.leaf import issue
