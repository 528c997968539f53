# shellcheck shell=bash
# How shell tests wait: for an effect, under one limit that only detects hangs. See wait.rs.

HANG_LIMIT=300
# The names of background jobs by process id. A wait ends as soon as one of them has failed.
declare -A watched=()

# eventually COMMAND...: polls until the command succeeds. Otherwise prints its last output.
eventually() {
    local begun=$SECONDS observed pid reason=
    observed=$(mktemp -p "${XDG_RUNTIME_DIR:-/tmp}" observed.XXXXXX)
    until "$@" >"$observed" 2>&1; do
        for pid in "${!watched[@]}"; do
            kill -0 "$pid" 2>/dev/null || wait "$pid" ||
                reason="${watched[$pid]} has exited with $?"
        done
        ((SECONDS - begun <= HANG_LIMIT)) || reason='the test hangs'
        if [ -n "$reason" ]; then
            echo "$reason, after $((SECONDS - begun)) s of waiting for: $*"
            echo "last observed: $(cat "$observed")"
            break
        fi
        # Most polls start a process, so long waits poll less often.
        if ((SECONDS - begun < 2)); then sleep 0.1; else sleep 0.5; fi
    done
    rm "$observed"
    [ -z "$reason" ] || return 1
}

fails() { ! "$@" || { echo "succeeded: $*"; return 1; }; }

# prints TEXT COMMAND...
prints() {
    local output
    output=$("${@:2}") || true
    [ "$output" = "$1" ] || { echo "${*:2}: expected '$1', got '$output'"; return 1; }
}

# matches PATTERN COMMAND...
matches() {
    local output
    output=$("${@:2}" 2>&1) || true
    grep -qE -- "$1" <<<"$output" || { echo "${*:2}: no '$1' in '$output'"; return 1; }
}
