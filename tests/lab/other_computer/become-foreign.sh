#!/bin/sh
# Gives apt the sources of Ubuntu and a browser, and no key of Debian. Usage: become-foreign.sh MIRROR_ADDRESS NAME…
set -eu
echo "$*" >>/etc/hosts
rm -f /etc/apt/sources.list /etc/apt/trusted.gpg.d/* /var/lib/apt/lists/*_*
echo 'deb https://browser.example/deb stable main' >/etc/apt/sources.list.d/browser.list
cat >/etc/apt/sources.list.d/ubuntu.sources <<END
Types: deb
URIs: http://ubuntu.example/ubuntu
Suites: noble noble-updates noble-security
Components: main
END
