#!/bin/sh
# Prints Patroni's answer at URL, then what the program PROGRESS says while PostgreSQL does not run. Ends as curl did.
member=$(curl -s -m 2 --cacert "$CA" "$URL")
code=$?
echo "$member"
case $member in
*'"state": "running"'*) ;;
*) [ ! -x "$PROGRESS" ] || "$PROGRESS" ;;
esac
exit $code
