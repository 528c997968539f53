# shellcheck shell=bash disable=SC2317 # Helpers are called through their names.
# Commands in pipelines, and input that they must not drop silently.

# first NAME ARGUMENT...: runs `spinglass ARGUMENT... | head -n 1` as a job, into NAME.out.
first() { job "$1" pipeline "$@"; }
pipeline() {
    set -o pipefail
    timeout "$HANG_LIMIT" spinglass "${@:2}" | head -n 1 >"$1.out"
}

test_streaming_commands_end_with_their_reader() {
    agent a
    spinglass kv set state ready
    spinglass send --keep 1 news one
    echo '{"id":"one"}' | spinglass item put --key id --ttl 10m ships
    printf '[guard.a]\nstdin = true\npattern = "address"\n' >guard.toml
    mkfifo log
    exec 3<>log
    echo 192.0.2.7 >&3
    pipeline guard guard test a --config guard.toml <log
    first recv recv --buffered news
    first kv kv watch
    first item item watch ships
    first table table watch --json
    local name
    for name in recv kv item table; do
        finish "$name"
        test -s "$name.out"
    done
    # These see only later messages. Without any, they end with a reader that reads nothing.
    set -o pipefail
    timeout "$HANG_LIMIT" spinglass recv --ordered silence | true
    timeout "$HANG_LIMIT" spinglass on topic:silence -- true | true
}

test_a_reader_that_ends_takes_no_further_message() {
    agent a
    spinglass send --ack quorum sales one
    pipeline durable recv --durable ledger sales
    spinglass send --ack quorum sales two
    eventually prints 1 psql -h 127.0.0.1 -p 7754 -Atc 'SELECT lag FROM journal_readers'
    prints two spinglass recv --durable ledger --count 1 sales
    first worker recv orders --queue billing
    eventually matches serving cat worker.log
    spinglass send --wait orders one
    finish worker
    spinglass send orders two
    matches '"again":false.*"two"' spinglass recv orders --queue billing --count 1 --json
}

test_a_raw_value_comes_back_byte_for_byte() {
    agent a
    local value
    for value in '' 'text' 'line\n' '\377\0'; do
        printf '%b' "$value" >stored
        spinglass kv set key <stored
        spinglass kv get key --raw | cmp - stored
    done
}

test_a_skipped_service_file_is_named_once() {
    mkdir services
    touch services/web.yaml services/.web.toml.swp
    agent a --services-from services
    touch services/db.conf
    eventually matches 'WARN.*skipped.*db.conf' cat a.log
    prints 1 grep -c web.yaml a.log
    fails grep swp a.log
}

test_the_guard_counts_long_lines_and_reports_those_that_it_skips() {
    agent a
    printf '%s\n' '[guard.web]' 'file = "log"' 'failures = 1' \
        "regex = ['login of .* from <ADDRESS>', '\\{.*\"ip\":\"<ADDRESS>\".*']" >guard.toml
    job guard spinglass guard --config guard.toml
    # A file that appears later is read from its beginning.
    eventually matches 'cannot read' cat guard.log
    {
        printf 'login of %1000s from 203.0.113.9\n' x y
        printf '{"agent":"%20000s","ip":"192.0.2.7:443"}\n' x
    } >log
    eventually matches 192.0.2.7 spinglass guard list
    eventually matches 'rule web: skipped 2 lines' alarms
    fails matches 203.0.113.9 spinglass guard list
    matches 'skipped a line' spinglass guard test web --config guard.toml <log
}
