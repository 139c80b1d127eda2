"""The programs that `components/keepalived` installs."""
