#!/bin/sh
# Prints a line for each of the MEMBERS (NAME=URL) that answers: its name, and as JSON the hash of its keys up to the
# newest revision that any of them has. ASK runs etcdctl.
ask() { "$ASK" "${member#*=}" --command-timeout=2s -w json "$@" 2>&1; }
in_parallel() {
    for member in $MEMBERS; do "$1" & done
    wait
}
# After a read, the member has applied everything that was committed before.
read_key() { ask get /colonnade/nothing; }
print_hash() {
    read_key >/dev/null || return
    hash=$(ask endpoint hashkv --rev="$revision") || case $hash in
    # The member lacks this revision although it has caught up, or the revision was compacted on an idle site.
    *"required revision"*) hash=$(ask endpoint hashkv) || return ;;
    *) return ;;
    esac
    echo "${member%%=*} $(echo "$hash" | tail -n 1)"
}
revision=$(in_parallel read_key | sed -n 's/.*"revision":\([0-9]*\).*/\1/p' | sort -n | tail -n 1)
[ -z "$revision" ] || in_parallel print_hash
