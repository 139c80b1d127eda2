"""The programs that `components/valkey` installs."""
