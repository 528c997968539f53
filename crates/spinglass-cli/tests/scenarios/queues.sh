# shellcheck shell=bash disable=SC2317,SC2016 # Helpers are called through their names; workers expand.
# Queue groups by the command line, HTTP and SQL, on real sockets and disks.

api=http://127.0.0.1:7780/v1
query() { psql -h 127.0.0.1 -p 7754 -Atc "$1"; }
counts() { query 'SELECT name, workers, waiting, running, failed FROM queues'; }
finished() { sort -un done.txt | wc -l; }
worker() {
    job "$1" spinglass "${@:2}"
    eventually matches serving cat "$1.log"
}

test_failed_jobs_are_listed_retried_and_discarded_after_a_crash() {
    agent a
    worker bill serve orders --queue billing -- sh -c \
        'n=$(cat); [ -e fixed ] || { echo "no $n" >&2; exit 3; }; echo "$n $SPINGLASS_AGAIN" >>done.txt'
    seq 3 | matches '3 have failed.*queues failed' fails spinglass send --wait --header till=7 orders
    stop a KILL
    agent a
    eventually prints 'billing|1|0|0|3' counts
    eventually matches jobs_failed alarms
    matches '^spinglass_queue_failed.*"billing".* 3' curl -sS http://127.0.0.1:7780/metrics
    matches 'billing .* orders .* 1 +2 +a: exit status: 3: no 2' spinglass queues failed
    matches '"attempts":1,.*"headers":\{"till":7\}.*"text":"1"' curl -sS "$api/queues/billing/failed"
    local ids
    mapfile -t ids < <(spinglass queues failed billing | awk 'NR > 1 { print $2 }')
    matches 'no failed job 5' fails spinglass queues retry billing 5
    matches 'is unknown' fails spinglass queues retry biling --all
    matches '"status":400' curl -sS -X DELETE "$api/queues/billing/failed"
    prints 'discarded 1' spinglass queues discard billing "${ids[0]}"
    touch fixed
    matches '"jobs":1' curl -sS -X POST "$api/queues/billing/retry?id=${ids[1]}"
    eventually prints '2 1' cat done.txt
    prints 'retried 1' spinglass queues retry billing --all
    eventually prints '2 1 3 1' xargs -a done.txt
    eventually prints '[]' alarms
    matches 'has workers' fails spinglass queues remove billing
    stop bill
    eventually prints 'billing|0|0|0|0' counts
    curl -sSf -X DELETE "$api/queues/billing"
    eventually prints '' counts
}

test_a_reader_whose_pipe_is_closed_leaves_its_job_to_others() {
    agent a
    mkfifo pipe
    spinglass recv orders --queue billing >pipe 2>reader.log &
    local reader=$!
    head -n 1 pipe >first.txt &
    eventually matches serving cat reader.log
    spinglass send orders 0
    wait $!
    seq 30 | spinglass send orders
    wait $reader || true
    timeout "$HANG_LIMIT" spinglass recv orders --queue billing --count 30 --json >rest.txt
    prints 30 grep -c '"again":false' rest.txt
    eventually prints 'billing|0|0|0|0' counts
}

test_a_command_is_killed_at_its_deadline_and_retried() {
    agent a
    worker bill serve orders --queue billing --retries 1 --deadline 500ms -- sh -c \
        '[ "$SPINGLASS_AGAIN" = 1 ] || exec sleep 1000'
    spinglass send --wait orders 1
    matches 'timed out' cat bill.log
}

test_ordered_messages_reach_queue_groups() {
    agent a
    worker bill recv orders --queue billing
    spinglass send --ordered orders first
    eventually matches '^first$' cat bill.log
}

test_durable_jobs_outlive_their_publishers_disk() {
    agent a
    worker bill recv 'sales/#' --durable-queue billing
    stop bill
    agent shop --seeds 127.0.0.1 --data-dir shop --store-role client
    seq 100 | at shop send --ack quorum sales/new
    stop shop KILL
    rm -r shop
    stop a KILL
    agent a
    eventually prints 'billing|0|100|0|0' counts
    matches 'serves "sales/#"' fails spinglass recv sales/new --durable-queue billing
    matches 'belong to durable queue groups' fails spinglass journal forget sales '&queue/billing'
    matches 'has jobs in its journal' fails spinglass queues remove billing
    timeout "$HANG_LIMIT" spinglass recv 'sales/#' --durable-queue billing --count 100 >done.txt
    prints 100 finished
    eventually prints 'billing|0|0|0|0' counts
    spinglass queues remove billing
    eventually prints '' query 'SELECT name FROM journal_readers'
}

test_the_files_of_format_1_open() {
    mkdir data
    cp -r "${here:?}/queues-format-1" data/state.queues
    agent a --data-dir data --history-age 36500d
    eventually prints 'billing|0|3|0|1' counts
    matches '"reason":"shop: exit status: 3: no such customer".*"till":7.*"text":"failed"' \
        spinglass queues failed --json
    timeout "$HANG_LIMIT" spinglass recv 'orders/#' --queue billing --count 3 --json >jobs.txt
    matches 'first.*Zürich.*last' xargs -d '\n' -a jobs.txt
    prints 3 grep -c '"again":false' jobs.txt
}
