# shellcheck shell=bash
# Who votes in the store. Each agent names a machine of its own, unless a scenario says otherwise.

declare -A ports=([a]=7710 [b]=7711 [c]=7712 [d]=7713 [e]=7714)
member() {
    agent "$1" --bind "127.0.0.1:${ports[$1]}" --seeds 127.0.0.1:7710,127.0.0.1:7711,127.0.0.1:7712 \
        --data-dir "$1" --machine "$1" "${@:2}"
}
# reports AGENT FIELD VALUE
reports() { matches "\"$2\": ?\"?$3\"?[,}]?\$|\"$2\":\"?$3\"?[,}]" at "$1" kv status --json; }
three() {
    for name in a b c; do member $name "$@"; done
    for name in a b c; do eventually at $name kv set colour blue; done
    for name in a b c; do eventually reports $name tolerated_failures 1; done
}

test_agents_of_one_machine_tolerate_no_failure() {
    agent a --data-dir a
    for name in b c; do agent $name --data-dir $name --seeds 127.0.0.1; done
    for name in a b c; do eventually at $name kv set colour blue; done
    eventually reports a keepers 3
    reports a machines 1
    throughout 5 reports a tolerated_failures 0
}

test_only_servers_vote_through_a_rolling_restart() {
    three --store-role server
    member d
    member e --store-role client
    for name in d e; do eventually prints blue at $name kv get colour; done
    for name in a b c; do
        stop $name
        eventually at d kv set stopped $name
        throughout 3 reports d role replica
        member $name --store-role server
        eventually reports $name tolerated_failures 1
    done
    for name in a b c; do reports $name role keeper; done
    reports e role client
    reports e keepers 3
}

test_a_keeper_keeps_its_vote_at_a_signal_and_gives_it_up_when_it_leaves() {
    three
    stop c
    eventually at a kv set colour red
    eventually matches store_keeper alarms
    reports a keepers 3
    stop b KILL
    member c
    eventually prints red at c kv get colour
    member b
    eventually reports a tolerated_failures 1
    at b leave
    at c leave
    eventually reports a keepers 1
    eventually matches store_single alarms
}

test_a_report_of_kv_recover_changes_nothing() {
    three
    stop b KILL
    stop c KILL
    eventually reports a availability no_quorum
    eventually matches 'recover --yes' at a kv recover
    member b
    eventually at a kv set colour red
}

test_new_servers_restore_a_backup_for_running_and_returning_clients() {
    three --store-role server --store-expect 3
    for name in d e; do
        member $name --store-role client
        eventually prints blue at $name kv get colour
    done
    at d kv export >backup.json
    stop e
    for name in a b c; do
        stop $name KILL
        rm -r $name
    done
    for name in a b c; do member $name --store-role server --store-expect 3; done
    eventually reports a availability unreachable
    eventually at a kv recover --yes
    eventually at a kv import backup.json
    member e --store-role client
    for name in d e; do eventually prints blue at $name kv get colour; done
    eventually reports a tolerated_failures 1
}

test_senders_do_not_keep_a_lone_agent_from_founding_its_store() {
    agent a --data-dir a
    echo hello | spinglass send --bind 127.0.0.1:0 --seeds 127.0.0.1 news
    # A call fails after 15 s, and a missing member would count for 60 s.
    at a kv set colour blue
}

# The simulated network forwards nothing by way of a third member, so these need real agents.
test_no_failure_is_promised_while_a_follower_does_not_hear_another_keeper() {
    three --store-role server
    local name leader source followers=()
    leader=$(spinglass ordered | awk 'END { print $NF }')
    for name in a b c; do [ $name = "$leader" ] || followers+=("$name"); done
    for source in "${followers[1]}" "$leader"; do
        nft "add table inet t; add chain inet t i { type filter hook input priority 0; };
            add rule inet t i udp sport ${ports[$source]} udp dport ${ports[${followers[0]}]} drop"
        eventually reports "$leader" tolerated_failures 0
        throughout 10 reports "$leader" tolerated_failures 0
        nft delete table inet t
        eventually reports "$leader" tolerated_failures 1
    done
}
