#!/bin/sh
# It forwards to the network that packets come from, and must not send ICMP redirects for that.
sysctl -qw net.ipv4.ip_forward=1
for card in /proc/sys/net/ipv4/conf/*; do echo 0 >"$card/send_redirects"; done
