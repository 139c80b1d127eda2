"""The programs that `components/pgbackrest` installs."""
