"""The programs that `components/disks` installs."""
