"""The programs that `components/nftables` installs."""
