#!/bin/bash
# Runs one scenario: run.sh PROGRAM FILE FUNCTION. Needs root.
# It has its own network, mounts and processes, which all end with it.
[ $$ = 1 ] || exec unshare --net --ipc --pid --fork --kill-child --mount-proc bash "$0" "$@"
set -eEu
here=$(cd "$(dirname "$0")" && pwd)
repository=$here/../../../..
# shellcheck source=../../../spinglass-testbed/src/wait.sh
. "$repository/crates/spinglass-testbed/src/wait.sh"
umask 022
ip link set lo up
mount -t tmpfs tmpfs /run
mkdir -p /run/test/bin
touch /run/test/bin/spinglass
mount --bind "$1" /run/test/bin/spinglass
cd /run/test
unset XDG_STATE_HOME STATE_DIRECTORY
export HOME=$PWD XDG_RUNTIME_DIR=$PWD PATH=$PWD/bin:$PATH:/usr/sbin SPINGLASS_SOCKET=$PWD/a.sock
declare -A pids
trap '[ $? = 0 ] || tail -n 15 ./*.log' EXIT
trap '[ $BASH_SUBSHELL != 0 ] || echo "FAILED at $(caller 0), line $LINENO: $BASH_COMMAND"' ERR

# job NAME COMMAND...: runs in the background, with its output in NAME.log.
job() { "${@:2}" >>"$1.log" 2>&1 </dev/null & pids[$1]=$!; }
signal() {
    [[ $2 != @(TERM|KILL) ]] || unset "watched[${pids[$1]}]"
    kill "-$2" "${pids[$1]}"
}
finish() { wait "${pids[$1]}"; }
stop() { signal "$1" "${2:-TERM}"; finish "$1" 2>/dev/null || true; }
at() { SPINGLASS_SOCKET=$PWD/$1.sock spinglass "${@:2}"; }
agent() {
    job "$1" spinglass agent --name "$1" --socket "$PWD/$1.sock" "${@:2}"
    watched[$!]="agent $1"
    eventually at "$1" members
}
fleet_has() { eventually prints "$1" spinglass table get nmembers --zone /; }

# throughout SECONDS COMMAND...: shows that a state lasts, where no later event could prove it.
throughout() {
    local end=$((SECONDS + $1))
    while [ $SECONDS -lt $end ]; do "${@:2}" || return 1; sleep 0.3; done
}

# documented PAGE TEXT: the first code block of a page of the manual that contains this text.
documented() {
    awk -v text="$2" '/^```/ { if (open && index(block, text)) { printf "%s", block; exit }
        open = !open; block = ""; next } { block = block $0 "\n" }' "$repository/docs/$1"
}
alarms() { curl -sS http://127.0.0.1:7780/v1/alarms; }
lookup() { dig +time="$HANG_LIMIT" +tries=1 @127.0.0.1 -p 7753 "$@"; }
ports() { lookup +short SRV "$1.service.spinglass" | cut -d ' ' -f 3 | sort | xargs; }
# A second machine, `far`, at 10.77.0.2. This one is 10.77.0.1.
add_machine() { python3 -B "$repository/tests/testbed/fixtures.py" far eth0 10.77.0.1 10.77.0.2; }
far() { ip netns exec far "$@"; }
# Runs nginx with this content of its `http` block.
web_server() {
    echo "daemon off; master_process off; user root; pid $PWD/nginx.pid; error_log stderr; events {}
        http { access_log off; $1 }" >nginx.conf
    job nginx nginx -c "$PWD/nginx.conf"
    eventually test -s nginx.pid
}

# shellcheck source=/dev/null
. "$here/$2.sh"
"test_$3"
