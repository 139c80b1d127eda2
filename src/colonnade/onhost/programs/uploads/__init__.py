"""The programs that `components/uploads` installs."""
