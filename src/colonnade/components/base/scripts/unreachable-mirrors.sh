#!/bin/sh
# By apt's own means, with its proxies and logins, and without changing its lists. All at once: a dead one takes
# 5 s, or 10 where name servers are silent.
folder=$(mktemp -d) && chmod 755 "$folder" || exit
trap 'rm -r "$folder"' EXIT
apt-get --print-uris update >"$folder/uris" || exit
sed -n "s/^'\([^']*InRelease\)'.*/\1/p" "$folder/uris" | sort -u >"$folder/mirrors"
while read -r uri; do
    number=$((number + 1))
    { timeout 10 /usr/lib/apt/apt-helper -o Acquire::Retries=0 -o Acquire::http::Timeout=5 \
        -o Acquire::https::Timeout=5 download-file "$uri" "$folder/$number" >/dev/null 2>&1 || echo "$uri"; } &
done <"$folder/mirrors"
wait
