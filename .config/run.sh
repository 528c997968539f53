#!/usr/bin/env bash
# Runs a program for cargo. Each test, doctest and task gets a state directory of its own, so that
# its agents and keys stay out of the user's.
case $1 in
    */build/*/out/* | */rust_out | */xtask) ;;
    *) exec "$@" ;;
esac
XDG_STATE_HOME=$(mktemp -d) || exit
export XDG_STATE_HOME
unset STATE_DIRECTORY
trap 'rm -rf "$XDG_STATE_HOME"' EXIT
"$@"
