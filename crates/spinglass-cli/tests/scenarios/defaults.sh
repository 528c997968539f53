# shellcheck shell=bash
# What an agent without options keeps over a restart, and how its troubles show.

agents=.local/state/spinglass/agents
identity() { cat "$agents"/*/state.key; }

test_all_that_commands_have_confirmed_outlasts_a_crash() {
    agent a --mqtt 127.0.0.1 --mqtt-anonymous
    local before token
    before=$(identity)
    spinglass kv set colour blue
    token=$(spinglass lock l -- printenv SPINGLASS_FENCE)
    spinglass service add shop --port 8080 --check none
    mosquitto_pub -t door -m open -r -q 1
    spinglass table set role db
    spinglass table set gone 1
    spinglass table set gone null
    echo content >notes
    spinglass table set notes --file notes
    spinglass summary install busiest 'SELECT MAX(cpus) AS most FROM zone' --no-wait
    spinglass summary install removed 'SELECT MIN(cpus) AS least FROM zone' --no-wait
    spinglass summary remove removed
    stop a KILL

    agent a --mqtt 127.0.0.1 --mqtt-anonymous
    prints "$before" identity
    prints blue spinglass kv get colour
    test "$(spinglass lock l -- printenv SPINGLASS_FENCE)" -gt "$token"
    eventually matches shop spinglass service list
    prints open mosquitto_sub -t door -C 1
    prints db spinglass table get role
    fails spinglass table get gone
    spinglass table get notes --to fetched
    cmp notes fetched
    matches busiest spinglass summary list
    fails matches removed spinglass summary list
    prints '' find .local/state/spinglass -perm /077
}

test_the_later_of_a_setting_and_a_command_holds() {
    agent a --set role=web
    spinglass table set role db
    stop a
    agent a --set role=web
    prints db spinglass table get role
    stop a
    agent a --set role=cache
    prints cache spinglass table get role
}

test_an_agent_that_was_away_brings_back_no_removed_summary() {
    agent a
    agent b
    spinglass summary install busiest 'SELECT MAX(cpus) AS most FROM zone'
    eventually matches busiest at b summary list
    stop b
    spinglass summary remove busiest
    stop a
    agent b
    matches busiest at b summary list
    agent a
    eventually fails matches busiest at b summary list
    fails matches busiest at a summary list
}

test_three_agents_each_find_their_own_directory() {
    for name in a b c; do
        agent $name
        at $name table set owner $name
    done
    spinglass kv set colour blue
    for name in a b c; do stop $name; done
    for name in c a b; do
        agent $name
        prints $name at $name table get owner
    done
    eventually prints blue spinglass kv get colour
    prints 3 bash -c "ls $agents | wc -l"
}

test_the_directory_follows_whether_there_is_a_key_but_not_its_content() {
    agent a
    spinglass kv set mode alone
    stop a
    spinglass keygen --group one
    agent a --group-key one
    matches 'no key' spinglass kv get mode
    spinglass kv set mode fleet
    stop a
    spinglass keygen --group other
    agent a --group-key other --bind 127.0.0.2:7799
    prints fleet spinglass kv get mode
    stop a
    agent a
    prints alone spinglass kv get mode
}

test_systemd_and_xdg_choose_the_place() {
    STATE_DIRECTORY=$PWD/systemd XDG_STATE_HOME=$PWD/xdg agent a
    XDG_STATE_HOME=$PWD/xdg agent b
    ls systemd/agents/*/state.key xdg/spinglass/agents/*/state.key
    test ! -e .local
}

test_memory_alone_takes_an_option_or_a_variable() {
    agent a --in-memory
    SPINGLASS_IN_MEMORY=1 agent b
    spinglass kv set colour blue
    test ! -e $agents
}

test_an_agent_that_cannot_create_its_directory_names_both_ways_out() {
    mkdir .local
    mount -t tmpfs -o ro tmpfs .local
    matches 'data directory.*--data-dir.*--in-memory' spinglass agent
    matches 'data directory.*--data-dir.*--in-memory' spinglass agent --data-dir .local
}

test_a_full_disk_raises_an_alarm_and_refused_writes_are_tried_again() {
    mkdir .local
    mount -t tmpfs -o size=4m tmpfs .local
    fails dd if=/dev/zero of=.local/filler bs=4k
    agent a
    eventually matches '"state_key"' alarms
    matches 'No space left' spinglass table set role db
    rm .local/filler
    eventually prints '[]' alarms
    spinglass kv set colour blue
    stop a KILL
    agent a
    prints db spinglass table get role
    prints blue spinglass kv get colour
}

test_paths_in_a_settings_file_start_at_its_directory() {
    mkdir etc elsewhere
    spinglass keygen --group etc/group.key
    printf 'group_key = "group.key"\ndata_dir = "data"\n' >etc/agent.toml
    agent a --config etc/agent.toml
    spinglass kv set colour blue
    stop a
    job a env -C elsewhere spinglass agent --config ../etc/agent.toml
    eventually prints blue spinglass kv get colour
    stop a
    # An agent that went on would start beside its state.
    mv etc/data data
    matches 'write an absolute path' spinglass agent --config etc/agent.toml
}

test_commands_wait_for_an_agent_that_is_away() {
    agent a --region /usa
    stop a
    # A reboot removes the socket's folder.
    rm a.sock*
    job reader spinglass recv news
    matches 'the agent has stopped' spinglass send news lost
    matches 'has stopped' spinglass request news lost
    prints '' ss -Huan
    job sender spinglass send news late
    eventually grep waiting sender.log
    agent a --region /usa
    finish sender
    eventually bash -c 'spinglass send news back; grep -q back reader.log'
}

test_doctor_fails_while_the_agent_is_down() {
    fails spinglass doctor
    matches '^BAD +agent' spinglass doctor
    fails matches '^BAD +agent' spinglass doctor --no-agent
}

alerts() { curl -s http://127.0.0.1:9090/api/v1/alerts; }

test_one_loss_fires_an_alert_and_stays_until_it_is_dismissed() {
    (umask 077; printf '%s\n' '[users.guest]' 'anonymous = true' 'publish = ["#"]' \
        'subscribe = ["#"]' 'max_queued_bytes = 100000' >users.toml)
    agent a --mqtt 127.0.0.1 --mqtt-users users.toml
    # shellcheck disable=SC2154
    cat >prometheus.yml <<END
global: {scrape_interval: 1s, evaluation_interval: 1s}
scrape_configs: [{job_name: spinglass, static_configs: [{targets: ["127.0.0.1:7780"]}]}]
rule_files: [$repository/deploy/alerts.yml]
END
    job prometheus prometheus --config.file prometheus.yml --storage.tsdb.path series
    mosquitto_sub -c -i absent -q 1 -t files -E
    head -c 40000 /dev/zero >message
    for _ in 1 2 3; do mosquitto_pub -q 1 -t files -f message; done
    eventually matches '"alertname":"SpinglassLoss"[^}]*mqtt_queue_full.*"state":"firing"' alerts
    stop a
    agent a
    matches 'messages are dropped' spinglass status
    fails matches 'messages are dropped' spinglass status --dismiss
    eventually fails matches SpinglassLoss alerts
}

test_a_subscription_that_mqtt_has_confirmed_outlasts_a_crash() {
    agent a --mqtt 127.0.0.1 --mqtt-anonymous
    mosquitto_sub -t door -i porter -c -q 1 -E
    stop a KILL
    agent a --mqtt 127.0.0.1 --mqtt-anonymous
    eventually mosquitto_pub -t door -m open -q 1
    prints open mosquitto_sub -t nothing -i porter -c -q 1 -C 1 -W 30
}

test_a_guard_has_its_host_name_after_a_restart() {
    for address in 192.0.2.1 192.0.2.2; do
        job a spinglass agent
        eventually spinglass guard ban "$address"
        spinglass item list guard/orders --json >orders
        matches "$address" cat orders
        prints "\"publisher\":\"$(uname -n)\"" sh -c "grep -o '.publisher.:[^,]*' orders | sort -u"
        stop a
    done
}

test_members_of_nested_regions_raise_an_alarm() {
    agent a
    agent b --region /usa/ithaca
    eventually matches 'lies in it' at a status
}
