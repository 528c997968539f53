# shellcheck shell=bash
# Other users of an agent's machine, web pages, and the agent in a container.

stranger() { setpriv --reuid 65534 --regid 65534 --clear-groups "$@"; }
# Commands as sudo and cron run them, with a temporary folder that all users share.
without_session() {
    unset XDG_RUNTIME_DIR SPINGLASS_SOCKET
    mkdir -m 1777 tmp
    export TMPDIR=$PWD/tmp
}
start_strangers_agent() {
    stranger mkdir -p -m 777 tmp/spinglass-0
    job theirs stranger spinglass agent --bind 127.0.0.1:7799 --no-http --no-sql --no-dns \
        --in-memory --socket "$PWD/tmp/spinglass-0/agent.sock"
    eventually theirs members
}
theirs() { SPINGLASS_SOCKET=$PWD/tmp/spinglass-0/agent.sock spinglass "$@"; }

test_commands_ignore_a_socket_that_another_user_has_planted() {
    without_session
    start_strangers_agent
    fails spinglass kv set password secret
    spinglass keygen --group key
    mkdir /run/spinglass
    job a spinglass agent --group-key key --bind 127.0.0.1:7710 --socket /run/spinglass/agent.sock
    eventually spinglass kv set password secret
    prints secret spinglass kv get password --socket /run/spinglass/agent.sock
    # The process behind the socket counts, too.
    chown -R 0 tmp/spinglass-0
    prints secret spinglass kv get password
    matches 'no key' theirs kv get password
}

test_another_user_cannot_take_the_agents_socket() {
    without_session
    start_strangers_agent
    spinglass keygen --group key
    job a spinglass agent --group-key key --bind 127.0.0.1:7710
    eventually spinglass kv set password secret
    prints secret spinglass kv get password
    matches 'no key' theirs kv get password
}

test_other_users_can_neither_read_nor_lock_the_agents_files() {
    umask 0
    mkdir -m 755 data
    agent a --state data/state --record data/recording --mqtt 127.0.0.1 --mqtt-anonymous
    agent b --data-dir fresh/data --seeds 127.0.0.1
    spinglass kv set password secret
    at b kv get password
    spinglass service add web --port 1 --check none
    mosquitto_pub -t password -m secret -r -q 1
    stop a
    stop b
    ls data/state data/state.{key,lock,mqtt,peers,services,store} fresh/data/state.store
    prints '' find data fresh -type f -perm /077
    prints '' find fresh/data -perm /077
    # A release made the lock file readable for all.
    chmod 644 data/state.lock
    job holder stranger flock data/state.lock sleep infinity
    eventually fails flock -n data/state.lock true
    agent a --state data/state
    prints 600 stat -c %a data/state.lock
    matches 'in use by another agent' spinglass agent --state data/state --socket c.sock
}

status_of() { curl -s -o /dev/null -w '%{http_code}' "$@"; }

test_pages_of_other_sites_cannot_load_the_api() {
    agent a --http-origin https://fleet.example.org
    spinglass kv set password 'secret()'
    local key=http://127.0.0.1:7780/v1/kv/password
    for site in cross-site same-site; do
        prints 403 status_of -H "Sec-Fetch-Site: $site" $key
        prints 200 status_of -H "Sec-Fetch-Site: $site" http://127.0.0.1:7780/
        prints 200 status_of -H "Sec-Fetch-Site: $site" -H 'Origin: https://fleet.example.org' $key
    done
    prints 'secret()' curl -s -H 'Sec-Fetch-Site: same-origin' $key
    matches 'x-content-type-options: nosniff' curl -si $key
}

test_a_flag_overrides_the_images_environment() {
    export SPINGLASS_STATE=$PWD/image/state
    agent a --data-dir chosen
    spinglass kv set a 1
    test -s chosen/state.store
    test ! -e image
}

test_the_remote_api_needs_the_token_for_every_request() {
    add_machine
    (umask 077; echo only-for-this-test-and-long-enough >token)
    agent a --http-token token --http-remote 10.77.0.1:7781
    spinglass kv set colour blue
    local key=http://10.77.0.1:7781/v1/kv/colour
    matches '"status":401' far curl -s $key
    matches '"status":401' far curl -s -H 'Authorization: Bearer wrong' $key
    prints blue far curl -s -H "Authorization: Bearer $(cat token)" $key
    prints blue curl -s http://127.0.0.1:7780/v1/kv/colour
}
