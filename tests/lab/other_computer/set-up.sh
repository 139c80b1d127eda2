#!/bin/sh
# Gives a bare machine a user, and what a developer's computer has. Usage: set-up.sh USER PASSWORD
set -eu
printf 'APT::Install-Recommends "false";\nAPT::Get::Assume-Yes "true";\nquiet "2";\n' >/etc/apt/apt.conf.d/unattended
apt-get update
DEBIAN_FRONTEND=noninteractive apt-get install ca-certificates curl dbus git iptables make procps sudo >/dev/null
systemctl start dbus
useradd --create-home --shell /bin/bash --groups sudo "$1"
echo "$1:$2" | chpasswd
echo 'Defaults timestamp_timeout=0' >/etc/sudoers.d/always-ask
git config --system safe.directory '*'
mkdir /etc/uv
printf 'no-index = true\nfind-links = ["/srv/given/wheels"]\n' >/etc/uv/uv.toml
printf '[global]\nno-index = true\nfind-links = /srv/given/wheels\n' >/etc/pip.conf
# As Docker does. The switch exists only if the kernel has loaded br_netfilter.
iptables --policy FORWARD DROP
sysctl --ignore net.bridge.bridge-nf-call-iptables=1
