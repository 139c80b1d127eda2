# shellcheck shell=bash
# For busybox. The shell stays, and turns systemd's SIGTERM into SIGNAL. A pipe brings it the program's PID and exit
# status: after `&` the program would ignore SIGINT and SIGQUIT.
exec 3<&0 4>&1
exec < <( (read -r program _ </proc/self/stat; echo "$program"; exec "$@" <&3 >&4 3<&- 4>&-); echo $? )
read -r program
trap 'kill -$SIGNAL $program; read -r status; exit 0' TERM
read -r status
exit "${status:-1}"
