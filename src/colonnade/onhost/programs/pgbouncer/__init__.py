"""The programs that `components/pgbouncer` installs."""
