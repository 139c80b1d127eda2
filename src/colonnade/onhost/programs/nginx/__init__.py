"""The programs that `components/nginx` installs."""
