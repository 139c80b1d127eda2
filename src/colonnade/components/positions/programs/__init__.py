"""Programs that colonnade installs on database servers byte for byte."""
