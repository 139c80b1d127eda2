"""The programs that `components/etcd` installs."""
