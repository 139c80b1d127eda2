"""What other code may import of this component."""

from colonnade.components.nginx.access_log import ACCESS_LOG
from colonnade.components.nginx.options import BodySize, NginxOptions

__all__ = ["ACCESS_LOG", "BodySize", "NginxOptions"]
