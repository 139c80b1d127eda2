#!/bin/sh
# journald's socket cannot be opened as /dev/stdout, a pipe can. It has no name any more once both ends are open. If the
# program crashes, systemd may end cat before the last line: so other programs keep the socket.
if [ -S /proc/self/fd/1 ]; then
    $BUSYBOX mkfifo "$HOME/.output" && ($BUSYBOX cat <"$HOME/.output" &)
    exec >"$HOME/.output" 2>&1
    $BUSYBOX rm "$HOME/.output"
fi
