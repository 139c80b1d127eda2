"""What other code may import of this component."""

from colonnade.components.forwarding.logs import token_notes
from colonnade.components.forwarding.metrics import files as remote_write_files
from colonnade.components.forwarding.metrics import remote_write

__all__ = ["remote_write", "remote_write_files", "token_notes"]
