"""Programs that colonnade installs on servers byte for byte: Python's standard library only."""
