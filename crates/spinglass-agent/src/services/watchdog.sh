# The watchdog process: see watchdog.rs.
#
#   $1 the stop hook   $2 the number of slots   $3 the variable that names a slot, if any
#   $4 the number of hooks that run at a time   $5 the time limit of all, in seconds
#
# Standard input has one message per line:
#
#   lease SECONDS            fire after this time, unless another such message comes
#   running SLOT TERM GROUP  a hook with this process group begins; the slot is active from now on
#   exited SLOT              that hook has exited
#   stopped SLOT             the slot is not active any more
hook=$1 slots=$2 variable=$3 batch=$4 limit=$5 timer=

# A supervisor may signal all of the agent's processes. This one must outlive the agent.
trap '' HUP INT TERM

stop_slot() {
    trap - HUP INT TERM
    export SPINGLASS_TERM="$term"
    [ -z "$variable" ] || export "$variable=$slot"
    until sh -c "$hook"; do sleep 1; done
}

fire() {
    trap '' ALRM
    # From now on the agent's writes fail, and so does every hook that it tries to start.
    exec </dev/null
    (sleep "$limit" && kill -KILL 0) 2>/dev/null &
    slot=0 jobs= count=0
    while [ "$slot" -lt "$slots" ]; do
        eval "term=\${term_$slot-} group=\${group_$slot-}"
        [ -z "$group" ] || kill -KILL "-$group"
        if [ -n "$term" ]; then
            stop_slot >/dev/null 2>&1 &
            jobs="$jobs $!" count=$((count + 1))
            [ $((count % batch)) -ne 0 ] || { wait $jobs; jobs=; }
        fi
        slot=$((slot + 1))
    done
    [ -z "$jobs" ] || wait $jobs
    kill -KILL 0
}
trap fire ALRM

while read -r message first second third; do
    case $message in
    lease)
        [ -z "$timer" ] || { kill -USR1 "$timer"; wait "$timer"; }
        (
            sleep "$first" &
            trap 'kill -KILL $!; wait; exit' USR1
            wait $! && kill -ALRM $$
        ) 2>/dev/null &
        timer=$!
        ;;
    running) eval "term_$first=$second group_$first=$third" ;;
    exited) unset "group_$first" ;;
    stopped) unset "term_$first" ;;
    esac
done
fire
