"""The programs that `components/ballast` installs."""
