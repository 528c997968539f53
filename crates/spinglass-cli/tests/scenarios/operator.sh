# shellcheck shell=bash
# What an operator sees first, and the agent's process.

test_machines_have_names_and_services_are_seen_everywhere() {
    agent a --region /eu
    agent distant --region /us --seeds 127.0.0.1
    job unnamed spinglass agent --region /eu --seeds 127.0.0.1 --socket unnamed.sock
    fleet_has 3
    eventually matches "/eu +$(hostname) +alive" spinglass members
    matches '/us +distant +alive' spinglass members --all
    at distant service add web --port 1
    eventually matches 'web +0 +1' spinglass service list
    matches 'BAD +services +service web has no healthy instance' spinglass doctor
    job holder spinglass lock --socket distant.sock job -- sleep infinity
    eventually matches 'job .* distant' spinglass lock
    matches " (a|distant|$(hostname))\$" spinglass ordered
    stop unnamed KILL
    eventually matches "127.0.0.1.* $(hostname) +failed" spinglass members --all
    matches "is down.*$(hostname)" cat a.log
}

test_one_failing_instance_gives_one_verdict_everywhere() {
    agent a --region /eu
    agent distant --region /us --seeds 127.0.0.1
    fleet_has 2
    spinglass service add web --port 1 --check none
    eventually matches 'ok +status +ok' spinglass doctor
    at distant service add web --port 2
    local reason='service web has 1 of 2 instances healthy'
    eventually matches "reason +$reason" spinglass status
    spinglass status | grep -E '^status +degraded'
    spinglass doctor >doctor.log
    grep -E '^warn +status +degraded' doctor.log
    grep -E "^warn +services +$reason" doctor.log
    matches "^.\"status\":\"degraded\".*$reason" curl -sS http://127.0.0.1:7780/v1/status
}

test_a_service_whose_machines_have_failed_is_failing_until_they_are_forgotten() {
    agent a --region /eu
    agent b --region /eu --seeds 127.0.0.1 --data-dir b
    agent c --region /eu --seeds 127.0.0.1
    fleet_has 3
    spinglass service add web --port 1 --check none
    # So many do not fit in the row.
    for name in web pay service-{10..39}; do at c service add "$name" --port 2 --check none; done
    for name in a b; do eventually matches '32 registered' at $name status; done
    # An agent copies the rows once a second, for the case that their machines fail.
    sleep 2
    stop c KILL
    eventually matches 'reason +service pay has no healthy instance: c is down' spinglass status
    fails spinglass status
    fails matches 'service web' spinglass status
    eventually grep -q pay b/state.failed
    stop b
    agent b --region /eu --seeds 127.0.0.1 --data-dir b
    eventually matches 'service pay has no healthy instance' at b status
    agent d --region /eu --seeds 127.0.0.1
    eventually matches 'report as down: 1' at d status
    matches 'forget /eu' spinglass members --forget /eu/c
    spinglass members --forget /eu
    for name in a b d; do eventually matches '^status +ok' at $name status; done
}

test_a_machine_that_returns_while_an_agent_is_down_is_no_longer_failed_there() {
    agent a --region /eu
    for name in b c; do agent $name --region /eu --seeds 127.0.0.1 --data-dir $name; done
    fleet_has 3
    stop c KILL
    eventually grep -q '"name":"c"' b/state.failed
    stop b
    for name in c b; do agent $name --region /eu --seeds 127.0.0.1 --data-dir $name; done
    eventually prints '{"machines":[]}' cat b/state.failed
}

test_the_file_of_failed_machines_is_reported_if_damaged_and_written_again_if_refused() {
    mkdir -m 700 a
    echo '{"machines":[' >a/state.failed
    agent a --region /eu --data-dir a
    eventually matches 'started without all or part of [^ ]*state.failed' alarms
    prints '{"machines":[' cat a/state.failed.damaged
    for name in b c; do agent $name --region /eu --seeds 127.0.0.1; done
    fleet_has 3
    # No file can replace a directory.
    mkdir a/state.failed
    stop c KILL
    eventually matches failures_file alarms
    rmdir a/state.failed
    eventually grep -q '"name":"c"' a/state.failed
    eventually fails matches failures_file alarms
}

test_check_config_refuses_what_a_start_refuses() {
    refused() {
        matches "$1" spinglass agent "${@:2}"
        matches "$1" spinglass agent --check-config "${@:2}"
        fails spinglass agent --check-config "${@:2}"
    }
    refused 'needs a group key' --bind 10.0.0.1
    refused 'needs a group key' --interface 10.0.0.1
    refused 'no access control' --sql 0.0.0.0
    spinglass keygen --group key
    spinglass agent --check-config --bind 10.0.0.1 --group-key key
    matches 'cannot open absent' spinglass agent --check-config --group-key absent
    chmod 644 key
    refused 'can be read by others' --group-key key
    openssl req -new -newkey ed25519 -nodes -subj /CN=a -keyout tls.key -out tls.csr
    openssl x509 -req -in tls.csr -key tls.key -out tls.crt
    # From 3.2 on, OpenSSL writes only version 3.
    if openssl x509 -in tls.crt -noout -text | grep 'Version: 1'; then
        refused 'X.509 version 1' --sql-tls-cert tls.crt --sql-tls-key tls.key
    fi
}

test_keygen_refuses_to_overwrite_its_own_input_or_output() {
    spinglass keygen --group key
    cp key copy
    matches 'input or output' spinglass keygen --relay ./key --of key --force
    cmp key copy
    matches 'input or output' spinglass keygen --identity me --public me --force
}

test_concurrent_revocations_are_all_on_the_list() {
    spinglass ca init example.org --dir ca
    seq 10 49 | xargs -P 20 -n 1 spinglass ca revoke --ca ca --serial
    matches '41 in all' spinglass ca revoke --ca ca --serial 50
}

test_revoking_a_renewal_also_revokes_the_earlier_certificates() {
    spinglass ca init example.org --dir ca
    spinglass ca issue /n --ca ca --out first
    spinglass ca issue /other --ca ca --out other
    for out in second third; do spinglass ca issue /n --ca ca --identity first.key --out $out; done
    spinglass ca revoke second.crt --ca ca
    fails spinglass ca verify first.crt --root ca/ca.crt --revoked ca/revoked.crl
    for valid in other third; do spinglass ca verify $valid.crt --root ca/ca.crt --revoked ca/revoked.crl; done
}

test_an_authority_never_overwrites_its_own_key() {
    spinglass ca init example.org --dir ca
    cp -r ca copy
    fails spinglass ca certify-zone /z --ca ca --dir ca --force
    fails spinglass ca issue /n --ca ca --out ca/ca --force
    diff -r ca copy
}

test_a_failed_reissue_keeps_the_former_key_and_certificate() {
    spinglass ca init example.org --dir ca
    spinglass ca issue /n --ca ca --out n
    cat n.crt n.key >before
    for file in n.crt n.key; do
        mount --bind -o ro $file $file
        fails spinglass ca issue /n --ca ca --out n --force
        umount $file
        cat n.crt n.key | cmp - before
    done
}

test_an_appended_setting_gets_a_warning() {
    spinglass agent --print-config >agent.toml
    echo 'region = "/eu"' >>agent.toml
    matches 'region is below \[attributes\]' spinglass agent --config agent.toml --check-config
}

test_process_1_reaps_orphans_and_stops_cleanly() {
    job a unshare --pid --fork spinglass agent
    eventually spinglass members
    spinglass service add web --port 1 --check 'run:echo >>runs; sleep 9 | cat' --every 200ms
    eventually matches '^[0-9]{2}' wc -l runs
    spinglass service remove web
    eventually fails matches Z ps -e -o stat=
    kill "$(pgrep -o -x spinglass)"
    eventually test ! -e a.sock
}

adhoc_pair() {
    spinglass keygen --group key
    job a spinglass adhoc --interface eth0 --key key --socket a.sock
    job b ip netns exec far spinglass adhoc --interface eth0 --key key --socket b.sock
}
adhoc() { spinglass adhoc "${@:2}" --socket "$1.sock"; }

test_an_adhoc_link_that_drops_large_frames_raises_an_alarm() {
    add_machine
    adhoc_pair
    far nft 'add table inet t; add chain inet t i { type filter hook input priority 0; };
        add rule inet t i meta length > 1000 drop'
    eventually adhoc a status
    head -c 3000 /dev/zero | adhoc a pub t
    eventually matches 'large frames' adhoc b status
    far nft delete table inet t
    eventually fails matches trouble adhoc b status
}

test_adhoc_alarms_name_the_kernels_filters() {
    add_machine
    ip -n far addr flush dev eth0
    ip -n far addr add 10.78.0.2/24 dev eth0
    far sysctl -qw net.ipv4.conf.eth0.rp_filter=1
    adhoc_pair
    eventually matches rp_filter adhoc b status
    nft 'add table inet t; add chain inet t o { type filter hook output priority 0; policy drop; }'
    eventually matches "machine's firewall drops" adhoc a status
}

test_all_keys_are_deleted_on_request() {
    agent a
    spinglass kv set a 1
    spinglass kv set b/c 2
    spinglass kv delete --all
    matches 'no key' spinglass kv get a
    matches 'no key' spinglass kv get b/c
}

test_the_agents_rules_limit_an_sql_login() {
    spinglass ca init example.org --dir ca
    spinglass ca issue /eu/a --ca ca --out a
    printf '%s\n' '[[rule]]' 'who = "spiffe://example.org/**"' \
        'allow = ["join /**", "write * in /**", "subscribe **", "door sql", "publish open"]' >rules.toml
    echo secret | spinglass keygen --sql-password alice >users.toml
    sed -i '/changes/d' users.toml
    echo 'changes = true' >>users.toml
    job a spinglass agent --identity a.key --certificate a.crt --trust ca/ca.crt --policy rules.toml --sql-users users.toml
    export PGHOST=127.0.0.1 PGPORT=7754 PGUSER=alice PGPASSWORD=secret
    eventually psql -c "NOTIFY open, 'x'"
    matches 'no rule of the policy allows it' psql -c "NOTIFY closed, 'x'"
}

receives() { spinglass send news "$1" && grep -x "$1" reader.log; }

test_recv_waits_for_an_agent_with_a_key() {
    spinglass keygen --group key
    agent a --group-key key --bind 127.0.0.1:7710
    job reader spinglass recv news
    eventually receives before
    stop a
    throughout 13 prints '' ss -Huan 'sport = :7710'
    agent a --group-key key --bind 127.0.0.1:7710
    eventually receives after
}

test_all_front_ends_report_a_lost_quorum_as_unavailable() {
    agent a --store-expect 2
    agent b --store-expect 2
    eventually spinglass kv set k v
    eventually matches '2 keepers' spinglass status
    stop b KILL
    eventually matches 'no quorum' spinglass status
    matches '"code":"unavailable"' spinglass lock l --try --json -- true
    matches 57P03 psql -h 127.0.0.1 -p 7754 -v VERBOSITY=verbose -c 'SELECT * FROM kv'
    matches '"status":503' curl -s 'http://127.0.0.1:7780/v1/sql?sql=SELECT+*+FROM+kv'
    matches 'BAD +store +the store is unavailable' spinglass doctor
}

test_send_fails_for_lines_from_before_an_agent_with_a_key() {
    spinglass keygen --group key
    job reader spinglass recv news
    job sender bash -c 'until [ -e end ]; do echo line; sleep 0.2; done | spinglass send news'
    eventually grep -x line reader.log
    agent a --group-key key --bind 127.0.0.1:7799
    eventually grep 'messages 1 to .* did not reach' sender.log
    touch end
    fails finish sender
}

test_failures_have_codes_and_a_frozen_agent_is_reported() {
    agent a
    echo '{' >backup.json
    matches '"code":"invalid"' spinglass kv import backup.json --json
    matches '"code":"not_found"' spinglass service show absent --json
    matches '"code":"conflict"' spinglass agent --json
    job holder spinglass lock l --json -- sh -c 'touch held; sleep infinity'
    eventually test -e held
    signal a STOP
    matches 'paused or overloaded' spinglass doctor
    fails finish holder
    grep '"code":"unavailable".*is lost' holder.log
}
