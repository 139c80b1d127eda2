"""Programs that colonnade installs on web servers byte for byte: Python's standard library only."""
