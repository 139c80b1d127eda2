"""The programs that `components/app` installs."""
