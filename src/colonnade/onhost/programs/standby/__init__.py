"""The programs that `components/standby` installs."""
