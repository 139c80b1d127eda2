"""Programs that colonnade installs on the servers of a site with a partner."""
