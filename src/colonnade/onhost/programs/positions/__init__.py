"""The programs that `components/positions` installs."""
