"""What other code may import of this component."""

from colonnade.components.nginx.options import BODY_SIZE, NginxOptions

__all__ = ["BODY_SIZE", "NginxOptions"]
