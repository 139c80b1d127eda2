"""The programs that `components/databases` installs."""
