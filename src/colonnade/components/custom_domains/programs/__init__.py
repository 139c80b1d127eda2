"""Programs that colonnade installs on load balancers byte for byte."""
