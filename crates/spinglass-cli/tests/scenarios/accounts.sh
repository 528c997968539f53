# shellcheck shell=bash
# Other accounts on the machine of an agent that has no options.

# Runs a command as the user `nobody`, with a home directory and a socket of its own.
guest() {
    [ -e guest ] || install -d -m 700 -o 65534 guest
    setpriv --reuid 65534 --regid 65534 --clear-groups \
        env -C guest HOME="$PWD/guest" SPINGLASS_SOCKET="$PWD/guest/agent.sock" "$@"
}
# Runs a command as the user `daemon`.
other() { setpriv --reuid 1 --regid 1 --clear-groups "$@"; }
status_of() { "${@:1:$#-1}" curl -s -o /dev/null -w '%{http_code}' -m 9 "http://127.0.0.1:7780${!#}"; }
sql=(psql -w -h 127.0.0.1 -p 7754 -Atc)

test_two_accounts_do_not_become_one_fleet() {
    agent a
    spinglass kv set colour mine
    job theirs guest spinglass agent
    eventually guest spinglass kv set colour theirs
    job heard guest spinglass recv news
    job reader spinglass recv news
    eventually bash -c 'spinglass send news private; grep -q private reader.log'
    eventually guest bash -c 'spinglass send news public; grep -q public ../heard.log'
    fails grep private heard.log
    fails grep public reader.log
    prints mine spinglass kv get colour
}

test_commands_without_an_agent_reach_only_their_own_account() {
    job heard guest spinglass recv news
    eventually guest bash -c 'spinglass send news public; grep -q public ../heard.log'
    job reader spinglass recv news
    eventually bash -c 'spinglass send news private; grep -q private reader.log'
    fails grep private heard.log
    prints 600 stat -c %a .local/state/spinglass/user.key
}

test_another_account_gets_only_health_metrics_and_discovery() {
    agent a
    curl -fsS -X PUT -d secret http://127.0.0.1:7780/v1/kv/password
    prints secret "${sql[@]}" 'SELECT value FROM kv'
    for path in / /v1/kv/password /v1/members /v1/topics/%23 '/v1/sql?sql=SELECT+1' /metrics/..; do
        prints 403 status_of guest "$path"
    done
    for path in /healthz /readyz /metrics /v1/discovery/prometheus /v1/discovery/traefik; do
        eventually prints 200 status_of guest $path
    done
    matches 'admits only root' guest "${sql[@]}" 'SELECT value FROM kv'
}

test_the_agents_group_reads_and_root_writes() {
    sed 's/^nogroup:.*/nogroup:x:65534:daemon/' /etc/group >group
    mount --bind group /etc/group
    job a guest spinglass agent
    eventually curl -fsS -X PUT -d secret http://127.0.0.1:7780/v1/kv/password
    prints secret other curl -s http://127.0.0.1:7780/v1/kv/password
    prints secret other "${sql[@]}" 'SELECT value FROM kv'
    matches '"status":403' other curl -s -X DELETE http://127.0.0.1:7780/v1/kv/password
    fails other "${sql[@]}" "DELETE FROM kv WHERE key = 'password'"
    prints secret guest spinglass kv get password
}

test_the_token_admits_another_account() {
    local key=http://127.0.0.1:7780/v1/kv/password token=only-for-this-test-and-long-enough
    (umask 077; echo $token >token)
    agent a --http-token token
    spinglass kv set password secret
    matches '"status":401' guest curl -s $key
    matches '"status":401' guest curl -s -u any:wrong $key
    prints secret guest curl -s -H "Authorization: Bearer $token" $key
    prints secret guest curl -s -u "any:$token" $key
}
