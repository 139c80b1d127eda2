"""The programs that `components/custom_domains` installs."""
