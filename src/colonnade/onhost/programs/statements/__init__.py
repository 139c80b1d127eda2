"""The programs that `components/statements` installs."""
