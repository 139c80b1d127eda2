"""`recover`: brings back a database that does not heal by itself."""
