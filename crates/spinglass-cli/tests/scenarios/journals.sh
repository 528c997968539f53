# shellcheck shell=bash disable=SC2317 # Helpers are called through their names.
# Journals by the command line, HTTP and SQL, on real sockets and disks.

api=http://127.0.0.1:7780/v1
query() { psql -h 127.0.0.1 -p 7754 -Atc "$1"; }
lines() { timeout "$HANG_LIMIT" spinglass recv "$@" | xargs; }
# streams PATTERN QUERY: a stream of `sales/#` comes to match the pattern.
streams() {
    curl -sN "$api/topics/sales%2F%23?$2" "${@:3}" >stream.txt &
    eventually matches "$1" sh -c 'grep . stream.txt | xargs -d "\n"'
    kill $!
}

test_a_name_continues_at_another_agent_and_a_second_reader_takes_over() {
    agent a
    agent b --seeds 127.0.0.1
    seq 5 | matches 'created the journal "sales"' spinglass send --ack quorum sales/new
    prints '1 2' lines --durable ledger --count 2 'sales/#'
    job first spinglass recv --durable ledger --socket b.sock 'sales/#'
    eventually prints '3 4 5' xargs -a first.log
    eventually prints 'ledger|sales/#|0' query 'SELECT name, topics, lag FROM journal_readers'
    job second spinglass recv --durable ledger --count 1 --json 'sales/#'
    fails finish first
    matches 'another reader has taken over' cat first.log
    at b send --members 1 sales/plain 6
    finish second
    matches '"offset":6,"topic":"sales/plain".*"time":"20.*"text":"6"' cat second.log
    prints '2 3' lines --from 2 --count 2 sales/new
    prints 6 lines --since 1h --count 1 sales/plain
    matches 'has no offset 9' fails spinglass recv --from 9 sales/new
    matches 'would skip' fails spinglass recv --durable ledger sales/new
}

test_a_sender_with_an_id_and_a_reader_outlive_their_agent() {
    agent a
    job reader spinglass recv --durable ledger sales
    mkfifo input
    spinglass send --ack quorum --id file sales <input >sender.log 2>&1 &
    local sender=$! round
    {
        for round in 0 1 2; do
            seq $((round * 20000 + 1)) $((round * 20000 + 20000))
            stop a KILL
            agent a 3>&-
        done >&3
    } 3>input
    wait $sender
    eventually matches '^60000$' cat reader.log
    diff <(seq 60000) <(grep -v '^spinglass:\|^gap:' reader.log)
    seq 60001 | matches '"repeats":60000' spinglass send --ack quorum --id file --json sales
}

test_a_journal_is_exported_deleted_and_imported() {
    agent a
    seq 1000 | spinglass send --ack quorum --header till=7 sales/new
    lines --durable ledger --count 10 'sales/#' >/dev/null
    spinglass journal set sales --max 50GiB --age 30d
    spinglass journal export sales >sales.journal
    matches 'delete it first' fails spinglass journal import sales.journal
    matches 'add --yes' fails spinglass journal delete sales
    matches 'is a topic' fails spinglass journal delete sales/new --yes
    spinglass journal delete sales --yes
    matches 'no export' fails spinglass journal import /etc/passwd
    head -c -1 sales.journal | matches 'cut short' fails spinglass journal import
    matches 'there is no journal' spinglass journal
    spinglass journal import sales.journal
    matches 'sales .* 1 to 1000 .* of 50.0 GiB .* of 30d .*a \(leader\)' spinglass journal
    matches '"offset":11,.*"headers":\{"till":7\}' spinglass recv --json --durable ledger --count 1 'sales/#'
    prints 'sales|t|a|1001' query 'SELECT level, available, leader, next_offset FROM journals'
    matches '^spinglass_journal_reader_lag.*reader="ledger"\} 989' curl -sS http://127.0.0.1:7780/metrics
    spinglass journal forget sales ledger
    matches 'no reader named' fails spinglass journal forget sales ledger
}

test_http_publishes_reads_and_acknowledges() {
    agent a
    post() { curl -sS -d "$1" "$api/topics/sales%2Fnew?$2"; }
    matches '"offset":1,"repeat":false' post a 'ack=quorum&id=a'
    matches '"offset":2,"repeat":false' post b 'ack=quorum'
    matches '"offset":1,"repeat":true' post a 'ack=quorum&id=a'
    matches '"status":400' post a 'id=a'
    streams '^id: 0 data: a id: 1 data: b id: 2$' durable=web
    curl -sSf --json '{"offset": 1}' "$api/journals/sales/cursors/web"
    matches 'no offset 3' curl -sS --json '{"offset": 3}' "$api/journals/sales/cursors/web"
    streams '^id: 1 data: .*"offset":2.*"text":"b"' 'durable=web&json=true'
    streams '^id: 1 data: b id: 2$' since=1h -H 'Last-Event-ID: 1'
    streams '^id: 0 data: a id: 1 data: b id: 2$' since=1h
    matches '"bytes_max":2000000' curl -sS -X PATCH --json '{"bytes_max": 2000000}' "$api/journals/sales"
    curl -sSf -X DELETE "$api/journals/sales/cursors/web"
    matches '"readers":\[\]' curl -sS "$api/journals"
    matches '^\{"topic":"sales/new"\}$' post c ack=disk
}

test_an_agent_without_a_disk_acknowledges_nothing() {
    agent a --in-memory
    matches 'keeps no messages on disk' fails spinglass send --members 1 --ack disk sales x
    matches 'no member can hold a journal' fails spinglass send --ack quorum sales x
}

test_the_demo_loses_a_holder_and_no_message() {
    spinglass demo --journal --json >demo.log
    matches '"acknowledged":([1-9][0-9]*),"read":\1,"killed":"[abc]"' cat demo.log
}

test_an_ordered_topic_pauses_without_a_quorum_and_outlives_all_agents() {
    agent a
    agent b --seeds 127.0.0.1
    follow() {
        curl -sN "$api/ordered/trades" "$@" >stream.txt &
        stream=$!
    }
    followed() { grep '^id:' stream.txt | xargs; }
    local stream
    follow
    eventually prints 'id: 0' followed
    prints '[]' curl -sS "$api/journals"
    matches '"messages":2,"position":2' sh -c 'seq 2 | spinglass send --ordered --json trades'
    eventually prints 'id: 0 id: 1 id: 2' followed
    eventually matches 'a.*b|b.*a' query 'SELECT holders FROM journals'
    job reader spinglass recv --ordered trades
    eventually sh -c 'spinglass send --ordered trades probe; grep -q probe reader.log'
    stop b KILL
    eventually matches '"paused"' cat stream.txt
    agent b --seeds 127.0.0.1
    eventually matches '"resumed"' cat stream.txt
    kill "$stream"
    stop a KILL
    stop b KILL
    agent a
    agent b --seeds 127.0.0.1
    local last
    eventually curl -sSf -d last -o answer.txt "$api/ordered/trades"
    last=$(grep -o '[0-9]\+' answer.txt)
    eventually matches "^$last.last" cat reader.log
    follow -H 'Last-Event-ID: 1'
    eventually prints "$(seq -f 'id: %g' "$last" | xargs)" followed
    kill "$stream"
}

test_a_replaced_reader_does_not_take_its_name_back() {
    agent a --store-role server
    agent b --seeds 127.0.0.1 --store-role client
    spinglass send --ack quorum sales 1
    job old spinglass recv --durable ledger --socket b.sock sales
    eventually matches '^1$' cat old.log
    stop b KILL
    job new spinglass recv --durable ledger sales
    spinglass send --ack quorum sales 2
    eventually matches '^2$' cat new.log
    agent b --seeds 127.0.0.1 --store-role client
    fails finish old
    matches 'another reader has taken over' cat old.log
    spinglass send --ack quorum sales 3
    eventually matches '^3$' cat new.log
}
