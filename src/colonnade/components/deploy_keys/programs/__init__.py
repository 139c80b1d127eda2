"""Programs that colonnade installs on app servers byte for byte."""
