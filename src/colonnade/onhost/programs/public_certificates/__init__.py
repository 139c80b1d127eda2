"""The programs that `components/public_certificates` installs."""
