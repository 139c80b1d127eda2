"""SQL from outside the site: `db tunnel` for operators, and `db reader`."""
