"""What other code may import of this component."""

from colonnade.components.custom_domains.paths import CRT_LIST, ROUTES, STATES, configuration_digest

__all__ = ["CRT_LIST", "ROUTES", "STATES", "configuration_digest"]
