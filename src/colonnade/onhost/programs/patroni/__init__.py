"""The programs that `components/patroni` installs."""
