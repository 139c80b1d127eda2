"""What code outside the components may import of this one."""

from colonnade.components.alertmanager import PORT
from colonnade.components.alertmanager.options import AlertsOptions
from colonnade.components.alertmanager.routing import REPORT

__all__ = ["PORT", "REPORT", "AlertsOptions"]
