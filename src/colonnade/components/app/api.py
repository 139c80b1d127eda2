"""What other code may import of this component."""

from colonnade.components.app.app_servers import PYTHON, PYTHON_OF_RELEASE, command_line, executed, release_command
from colonnade.components.app.background import process_units
from colonnade.components.app.ending import close_connections, end_command
from colonnade.components.app.environment import REFERENCES, SET, environment, placeholders, unknown, variables_file
from colonnade.components.app.image_sandbox import MOUNT_SOCKETS, ROOT, RUNTIME, adopt_image
from colonnade.components.app.jobs import claim_properties, run_now
from colonnade.components.app.migration_guard import CHOOSE_ROLE
from colonnade.components.app.old_copies import OldCopy, describe_old_copy, old_copies_script, parse_old_copies
from colonnade.components.app.probes import release_probe_name, worker_probes
from colonnade.components.app.release_units import LIVE, collect_unit, command_unit, migrate_unit, pack_collected
from colonnade.components.app.sandbox import RELEASES, account, reserve_path, restrict_code, root, unit_properties
from colonnade.components.app.settings import differences, fingerprints, index_path
from colonnade.components.app.unit_file import TRANSLATE_PORT
from colonnade.components.app.workers import CROWDED, instances, port, position_of, unit
from colonnade.components.app.writable import INITIAL, WRITABLE, copying_start, copying_words
from colonnade.onhost.programs.app.run_with_lease import EXPIRY as LEASE_EXPIRY

__all__ = [
    "CHOOSE_ROLE",
    "CROWDED",
    "INITIAL",
    "LEASE_EXPIRY",
    "LIVE",
    "MOUNT_SOCKETS",
    "PYTHON",
    "PYTHON_OF_RELEASE",
    "REFERENCES",
    "RELEASES",
    "ROOT",
    "RUNTIME",
    "SET",
    "TRANSLATE_PORT",
    "WRITABLE",
    "OldCopy",
    "account",
    "adopt_image",
    "claim_properties",
    "close_connections",
    "collect_unit",
    "command_line",
    "command_unit",
    "copying_start",
    "copying_words",
    "describe_old_copy",
    "differences",
    "end_command",
    "environment",
    "executed",
    "fingerprints",
    "index_path",
    "instances",
    "migrate_unit",
    "old_copies_script",
    "pack_collected",
    "parse_old_copies",
    "placeholders",
    "port",
    "position_of",
    "process_units",
    "release_command",
    "release_probe_name",
    "reserve_path",
    "restrict_code",
    "root",
    "run_now",
    "unit",
    "unit_properties",
    "unknown",
    "variables_file",
    "worker_probes",
]
