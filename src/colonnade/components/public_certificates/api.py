"""What code outside the components may import of this one."""

from colonnade.components.public_certificates.dns import provider_settings

__all__ = ["provider_settings"]
