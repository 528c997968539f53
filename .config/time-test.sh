#!/usr/bin/env bash
# Runs one test for nextest, and appends its times to the file TESTS_TIME_LOG, which xtask reads.
[ -n "${TESTS_TIME_LOG-}" ] || exec "$@"
TIMEFORMAT="%U %S %R $NEXTEST_BINARY_ID $NEXTEST_TEST_NAME"
{ time "$@" 2>&3 3>&-; } 3>&2 2>>"$TESTS_TIME_LOG"
