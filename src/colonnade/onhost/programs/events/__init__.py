"""The programs that `components/events` installs."""
