# shellcheck shell=bash disable=SC2317 # Helpers are called through their names.
# `send`, `recv` and handlers on real sockets. The hub's seeded test covers their combinations.

send() { spinglass send --members 1 "$@"; }

declare -A http=([a]=7780 [b]=7781)
# Starts the agents `a` and `b`, the latter with these options.
pair() {
    agent a
    agent b --seeds 127.0.0.1 --http "127.0.0.1:${http[b]}" "$@"
}
# metric AGENT NAME
metric() { curl -sS "http://127.0.0.1:${http[$1]}/metrics" | sed -n "s/^spinglass_$2 \([0-9]*\).*/\1/p"; }
reaches() { test "$(metric "$1" "$2")" -ge "$3"; }
# await_rounds COUNT AGENT...: agents count the age of a message in gossip rounds. These take 0.1 s,
# or longer on a busy machine.
await_rounds() {
    local name
    local -A ends
    for name in "${@:2}"; do ends[$name]=$(($(metric "$name" gossip_rounds_total) + $1)); done
    for name in "${@:2}"; do eventually reaches "$name" gossip_rounds_total "${ends[$name]}"; done
}

test_each_reader_gets_the_latest_value_of_each_key() {
    pair
    for line in a=1 b=1 c=1 a=2; do echo $line | send --keep-latest = t; done
    latest() { timeout "$HANG_LIMIT" spinglass recv --socket "$1.sock" --buffered "${@:2}" | xargs; }
    prints 'b=1 c=1 a=2' latest a --latest = --count 3 t
    # Until then, the superseded value is held for subscribers that were not known yet.
    await_rounds 110 a b
    for topic in t t '#'; do
        prints 'b=1 c=1 a=2' latest b --count 3 "$topic"
        await_rounds 20 a b
    done
}

test_a_short_lived_sender_reaches_a_new_reader_after_many_departures() {
    agent a
    for _ in $(seq 18); do spinglass send --patience "$HANG_LIMIT" --seeds 127.0.0.1 other </dev/null; done
    job reader spinglass recv --seeds 127.0.0.1 --count 200 t
    fleet_has 2
    await_rounds 10 a
    seq 200 | spinglass send --patience "$HANG_LIMIT" --seeds 127.0.0.1 t
    eventually prints "$(seq 200)" grep -x '[0-9]*' reader.log
}

test_send_works_without_an_agent_only_where_none_has_run() {
    echo 1 | send t
    agent a
    stop a
    echo 2 | fails send t
    agent a
    stop a KILL
    echo 3 | fails send t
}

test_handlers_get_each_message_in_their_format() {
    # shellcheck disable=SC2016
    agent a --on 'user:t=cat >>user; echo $SERF_USER_LTIME >>times' --on 'topic:t=cat >>topic' \
        --on 'topic:t,once=cat >>once' --on 'topic:t=(sleep 1; seq 9999 && touch survived) &'
    seq 6 | send t
    eventually prints "$(seq 6)" cat user
    eventually prints 123456 cat topic
    eventually prints 123456 cat once
    eventually test -e survived
    sort -cun times
}

test_a_once_handler_runs_after_the_program_was_replaced() {
    cp bin/spinglass program
    job a ./program agent --on 'topic:t,once=cat >once'
    eventually spinglass members
    rm program
    echo 1 | send t
    eventually prints 1 cat once
}

test_a_handler_learns_of_a_gap() {
    # shellcheck disable=SC2016
    agent a --on 'topic:t=echo $(cat) $SPINGLASS_GAP >>got'
    agent b --seeds 127.0.0.1 --history-max 4096
    echo first | at b send t
    eventually prints 'first 0' cat got
    nft 'add table inet t; add chain inet t i { type filter hook input priority 0; };
        add rule inet t i meta l4proto udp meta length > 5000 drop'
    head -c 9000 /dev/zero | at b send --lossy t
    echo last | at b send --lossy t
    eventually matches 'last 1' cat got
    matches 'topic:t has lost messages' alarms
}

test_a_handler_resumes_after_a_restart() {
    # shellcheck disable=SC2016
    handler() { agent b --seeds 127.0.0.1 --data-dir b --on 'topic:t=echo $(cat) >>got'; }
    agent a
    handler
    fleet_has 2
    send t first
    eventually prints first cat got
    eventually grep -q '"t\.[0-9a-f]*\.' b/state.handlers
    stop b
    send t second
    handler
    send t third
    eventually prints 'first second third' xargs -a got
}

# Starts an agent whose handler with `once` does not finish "second" before the file `go` exists.
start_once_handler() {
    # shellcheck disable=SC2016
    agent a --data-dir a --on 'topic:t,once=text=$(cat); echo $text >>begun
        while [ $text = second ] && [ ! -e go ]; do sleep 0.1; done; echo $text >>got'
}

stop_once_handler_with_a_queue() {
    start_once_handler
    send t first
    send t second
    send t third
    eventually prints 'first second' xargs -a begun
    stop a
    touch go
}

test_a_once_handler_resumes_after_a_restart() {
    stop_once_handler_with_a_queue
    start_once_handler
    send t fourth
    eventually prints 'first second third fourth' xargs -a got
}

test_a_once_handler_does_not_repeat_runs_that_the_store_has_forgotten() {
    stop_once_handler_with_a_queue
    sed -i 's/ topic:t [0-9a-f]* / topic:t forgotten /' a/state.handlers
    start_once_handler
    send t fourth
    eventually prints 'first fourth' xargs -a got
}

test_retained_messages_and_items_outlive_a_crash() {
    agent a --data-dir a
    printf '%s\n' colour=red size=9 colour=blue | spinglass send --keep-latest = settings
    printf '{"id": %s}\n' 7 8 | spinglass item put --key id --ttl 1d incidents
    spinglass item delete incidents 7
    stop a KILL
    # A reader that comes at once would otherwise get the messages from there.
    rm -r a/state.history
    agent a --data-dir a
    prints "$(printf '%s\n' size=9 colour=blue)" spinglass recv --buffered --count 2 settings
    spinglass item list --json incidents >items.log
    matches '"key":"8"' cat items.log
    if grep '"key":"7"' items.log; then false; fi
}

test_keep_0_removes_retained_messages() {
    agent a --data-dir a
    echo old | spinglass send --keep 3 t
    echo end | spinglass send --keep 0 t
    stop a
    rm -r a/state.history
    agent a --data-dir a
    echo new | spinglass send --keep 3 t
    prints new spinglass recv --buffered --count 1 t
}

test_messages_that_a_full_disk_refused_are_a_gap_after_a_restart() {
    mkdir a
    mount -t tmpfs -o size=8m tmpfs a
    agent a --data-dir a
    send t first
    cat /dev/zero >a/filler || true
    if printf '%0100000d\n' 0 | spinglass send t; then false; fi
    stop a
    rm a/filler
    agent a --data-dir a
    job reader spinglass recv --since 1h t
    eventually matches 'gap: an unknown number' cat reader.log
}

test_an_unreadable_history_fails_sends_until_it_is_repaired() {
    mkdir a
    touch a/state.history
    agent a --data-dir a
    eventually matches history_unreadable alarms
    if echo first | spinglass send t; then false; fi
    rm a/state.history
    eventually send t second
    stop a KILL
    agent a --data-dir a
    prints first spinglass recv --since 1h --count 1 t
}

test_lag_shows_a_paused_reader_which_loses_nothing() {
    pair
    job reader spinglass recv --socket b.sock --json --count 101 t
    eventually matches '"topic":"t"' curl -sS "http://127.0.0.1:${http[b]}/v1/topics"
    send t first
    eventually matches '"time":"20.*Z"' cat reader.log
    signal reader STOP
    for _ in $(seq 100); do printf '%01000000d\n' 0; done | send t
    eventually matches '^ *b +t +[0-9]+ ' spinglass lag
    matches '^b$' psql -h 127.0.0.1 -p 7754 -Atc 'SELECT name FROM lag'
    matches '"name":"b","topics":"t"' curl -sS http://127.0.0.1:7780/v1/lag
    signal reader CONT
    finish reader
    prints 101 grep -c '"event":"message"' reader.log
}

query() { psql -h 127.0.0.1 -p 7754 -Atc "$1"; }
# send_lines COUNT BYTES TOPIC
send_lines() { for _ in $(seq "$1"); do printf "%0$2d\n" 0; done | send "$3"; }
# has_state TOPICS STATE: of the subscription that is behind in the history of `a`.
has_state() { prints "$2" query "SELECT state FROM lag WHERE topics = '$1'"; }

test_sql_shows_the_size_and_age_of_the_history() {
    agent a --data-dir a --history-age 2h
    send_lines 3 1000000 t
    prints 't|7200|0|' query \
        'SELECT durable, seconds_max, undelivered_bytes, waits_for FROM message_history'
    prints 't|t|t' query 'SELECT bytes BETWEEN 3000000 AND 4000000, bytes_max > bytes,
        seconds >= 0 AND seconds < seconds_max FROM message_history'
}

test_an_alarm_names_a_reader_that_is_half_the_history_behind() {
    agent a --history-max 128M
    agent b --seeds 127.0.0.1
    job reader spinglass recv --socket b.sock t
    eventually sh -c 'spinglass send t probe && grep -q probe reader.log'
    signal reader STOP
    send_lines 150 1000000 t
    eventually matches '"history_lag".*a subscriber of \\"t\\" at b is behind' alarms
    stop reader KILL
    eventually fails matches history_lag alarms
}

test_an_alarm_reports_that_the_positions_of_handlers_cannot_be_saved() {
    # shellcheck disable=SC2016
    agent a --data-dir a --on 'topic:t=echo $(cat) >>got'
    eventually test -s a/state.handlers
    # A mount point cannot be replaced.
    mount --bind a/state.handlers a/state.handlers
    send t first
    eventually matches '"handlers_file"' alarms
    send t second
    eventually prints 'first second' xargs -a got
    umount a/state.handlers
    eventually fails matches handlers_file alarms
}

# The patterns tell the readers apart. Each reads far less than the buffers on its way could hold.
test_clients_that_read_a_little_count_as_reading() {
    pair
    mkfifo output turns
    exec 3<>output 4<>turns 5<>"/dev/tcp/127.0.0.1/${http[b]}" 6<>"/dev/tcp/127.0.0.1/${http[b]}"
    job recv sh -c 'spinglass recv --socket b.sock t/u >output'
    job on spinglass on --socket b.sock topic:t/+ -- sh -c 'touch begun; read -r _ <turns'
    printf 'GET /v1/topics/%%2B%%2Fu HTTP/1.0\r\nHost: localhost\r\n\r\n' >&5
    printf 'GET /v1/topics/t%%2F%%23?lossy=true HTTP/1.0\r\nHost: localhost\r\n\r\n' >&6
    head -c 1 <&5 >/dev/null
    head -c 1 <&6 >/dev/null
    eventually sh -c 'spinglass send t/u probe && test -e begun'
    eventually sh -c 'spinglass send t/u probe && timeout 1 head -c 1 output'
    send_lines 8000 1000 t/u
    send_lines 100 1000000 t/u
    for topics in t/u t/+ +/u; do eventually has_state "$topics" paused; done
    eventually has_state 't/#' unleased
    head -c 24000 <&3 >/dev/null
    eventually has_state t/u reading
    seq 16 >&4
    eventually has_state t/+ reading
    # The client's own receive buffer holds 128 KiB.
    head -c 400000 <&5 >/dev/null
    eventually has_state +/u reading
}

test_a_new_agent_reports_all_machines_as_joining() {
    agent a
    for name in b c d; do agent $name --seeds 127.0.0.1; done
    fleet_has 4
    signal a STOP
    agent e --seeds 127.0.0.1 --on 'member-join=cut -f 1 >>joined'
    signal a CONT
    eventually prints "$(printf '%s\n' a b c d e)" sort joined
}

probe_arrives() { echo probe | at b send t && grep -q probe recv.log; }

# Starts an agent `b` with these options, and a subscriber at another agent that `b` knows of.
sender_and_subscriber() {
    pair "$@"
    job recv spinglass recv t
    eventually probe_arrives
}

# Ends the agent with this signal while it has a backlog of `send`, and starts it again.
restart_under_send() {
    sender_and_subscriber --pace 50k
    seq -f %0200g 4000 >lines
    job send sh -c 'spinglass send --socket b.sock t <lines'
    eventually matches 0000300 cat recv.log
    stop b "$1"
    agent b --seeds 127.0.0.1
}

test_a_busy_send_continues_after_a_clean_restart() {
    restart_under_send TERM
    finish send
    eventually prints "$(cat lines)" grep ^0 recv.log
}

test_a_busy_send_reports_what_a_crashed_agent_may_have_lost() {
    restart_under_send KILL
    fails finish send
    range=$(sed -n 's/.*confirmed messages \(.*\) to /\1,/p' send.log)
    sed "${range:?}d" lines >confirmed
    eventually prints '' grep -vxFf recv.log confirmed
}

test_send_succeeds_only_once_a_long_backlog_is_sent() {
    sender_and_subscriber --pace 100k --datagram 1200
    printf '%01000000d\n' 7 >line
    at b send t <line
    stop b KILL
    eventually prints 1 grep -c '^00*7$' recv.log
}

test_send_fails_if_the_agent_stops_before_its_backlog_is_sent() {
    sender_and_subscriber --pace 20k --datagram 1200
    printf '%01000000d\n' 7 >line
    job send sh -c 'spinglass send --socket b.sock t <line'
    eventually reaches b buffered_bytes 10000
    stop b
    agent b --seeds 127.0.0.1
    fails finish send
    grep -q 'confirmed messages 1 to 1' send.log
}

test_a_handler_runs_for_a_pattern() {
    agent a --on 'once,topic:logs/#=cat >>handled'
    echo a | spinglass send --members 1 logs/web
    echo b | spinglass send --members 1 logs/db
    eventually matches 'ab|ba' cat handled
}

test_a_reader_gets_the_retained_messages_of_many_topics() {
    pair
    curl -sS -d value 'http://127.0.0.1:7780/v1/topics/many%2F[1-100]?keep=1' >/dev/null
    await_rounds 110 a b
    job recv spinglass recv --socket b.sock --buffered 'many/#'
    eventually prints 100 grep -c value recv.log
}

# The outage is longer than repair lasts, but too short to remove an agent of a pair.
test_a_retained_message_arrives_after_a_short_outage() {
    pair
    job recv spinglass recv --socket b.sock --buffered t
    echo one | spinglass send --keep 1 t
    eventually grep one recv.log
    await_rounds 140 a b
    nft 'add table inet cut; add chain inet cut in { type filter hook input priority 0; }'
    nft add rule inet cut in meta l4proto udp drop
    echo two | spinglass send --keep 1 t
    sleep 8
    nft delete table inet cut
    eventually grep two recv.log
}

test_a_handler_misses_no_machine_that_joins_while_it_runs() {
    for name in a b c d e; do agent $name --seeds 127.0.0.1; done
    for round in 1 2 3 4 5 6; do
        agent f --seeds 127.0.0.1 --on "member-join=cut -f 1 >>joined$round"
        eventually prints "$(printf '%s\n' a b c d e f)" sort -u joined$round
        stop f
    done
}
