#!/bin/sh
# Succeeds if those ROWS of `show stat` at SOCKET that awk's CONDITION picks have no request, or no HAProxy runs.
rows=$(echo "show stat $ROWS" | timeout 2 socat stdio "$SOCKET" 2>/dev/null)
[ $? -le 1 ] && echo "$rows" | awk -F, "$CONDITION"' { n += $5 } END { exit n > 0 }'
