"""Programs that colonnade installs on database servers byte for byte: Python's standard library only."""
