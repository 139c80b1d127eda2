"""The programs that `components/deploy_keys` installs."""
