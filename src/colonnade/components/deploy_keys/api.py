"""What other code may import of this component."""

from colonnade.components.deploy_keys.known_secrets import known_secrets

__all__ = ["known_secrets"]
