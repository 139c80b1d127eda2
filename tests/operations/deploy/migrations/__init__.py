"""The guard of a migration, with the real PostgreSQL and real migration tools, and without a lab site."""
