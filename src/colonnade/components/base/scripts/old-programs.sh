#!/bin/sh
# An update replaces a file: who runs the old one maps a deleted file.
grep -lsE '^[^ ]+ ..x. .* /usr/.* \(deleted\)$' /proc/[0-9]*/maps | while read -r maps; do
    sed -n 's,.*/\([^/]*\.service\).*,\1,p' "${maps%maps}cgroup" 2>/dev/null
done | sort -u
