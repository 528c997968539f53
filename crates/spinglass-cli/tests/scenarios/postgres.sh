# shellcheck shell=bash disable=SC2317 # Helpers are called through their names.
# The hooks of deploy/postgresql/pack, with servers A (port 5441) and B (5442).

as() { setpriv --reuid postgres --regid postgres --init-groups "$@"; }
port() { if [ "$1" = A ]; then echo 5441; else echo 5442; fi; }
sql() { timeout "${3:-$HANG_LIMIT}" psql -h 127.0.0.1 -p "$(port "$1")" -U postgres -AtqXc "$2"; }
# hook SERVER HOOK [PRIMARY]
hook() {
    PGDATA=$PWD/data/$1 PGPORT=$(port "$1") SPINGLASS_NAME=$1 SPINGLASS_PRIMARY=127.0.0.1 \
        SPINGLASS_PRIMARY_PORT=$(port "${3:-A}") PATH=$PWD/patient:$PATH pack "$2"
}
control() { as pg_ctl -s -D "data/$1" -l "data/$1/test.log" -o "-p $(port "$1")" -m immediate "$2"; }
lists() { hook "${1%% *}" check && prints "$1" spinglass kv get postgres/ledger; }
prepare() {
    install "${PACK_SCRIPT:-${repository:?}/deploy/postgresql/pack}" bin/pack
    for folder in /usr/lib/postgresql/*/bin; do PATH=$folder:$PATH; done
    install -d -o postgres data data/B /run/postgresql
    # A check gives each command about a second. Only a store that is slow on purpose may exceed that.
    install -D /dev/stdin patient/timeout <<END
#!/bin/sh
case \$(command -v "\$2") in */slow/*) limit=\$1 ;; *) limit=$HANG_LIMIT ;; esac
shift
exec $(command -v timeout) "\$limit" "\$@"
END
}
create() {
    as initdb -D "$1" -A trust -N >/dev/null
    documented guides/postgres-failover.md wal_log_hints >>"$1/postgresql.conf"
}
first_server() {
    prepare
    agent a
    create data/A
    control A start
    sql A 'CREATE TABLE t AS SELECT 1 AS n'
}
pair() {
    spinglass kv set postgres/ledger A
    hook A promote
    hook B follow
    eventually lists 'A B'
}

test_only_the_named_database_is_promoted_and_the_other_is_moved_aside() {
    first_server
    create data/B
    control B start
    touch data/B/mine
    fails hook B promote
    spinglass kv set postgres/ledger A
    fails hook B promote
    hook A promote
    spinglass kv set postgres/ledger B
    matches 'another system identifier' hook B promote
    pair
    prints 1 sql B 'TABLE t'
    ls data/B.old-*/mine
}

test_a_failed_follow_keeps_the_data_and_a_former_primary_is_rewound() {
    first_server
    pair
    mkdir archive
    job archiver pg_receivewal -h 127.0.0.1 -p 5441 -U postgres -D archive --synchronous
    eventually prints 2 sql A "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'"
    control B stop
    fails sql A 'INSERT INTO t VALUES (2)' 3
    control A stop
    fails hook B follow
    control B start
    eventually hook B check
    hook B promote
    sql B 'INSERT INTO t VALUES (3)'
    hook A start
    spinglass kv set postgres/ledger A
    eventually matches 'older timeline' hook A promote
    spinglass kv set postgres/ledger B
    hook A follow B
    eventually lists 'B A'
    eventually prints 4 sql A 'SELECT sum(n) FROM t'
    prints $'A\nB' ls data
}

test_a_standby_that_was_away_is_refused_until_it_has_caught_up() {
    first_server
    sql A 'ALTER SYSTEM SET wal_keep_size = 0'
    pair
    control B stop
    eventually lists A
    for _ in 1 2 3; do sql A 'INSERT INTO t VALUES (1); SELECT pg_switch_wal()'; sql A CHECKPOINT; done
    local before
    before=$(sql A 'SELECT checkpoint_lsn FROM pg_control_checkpoint()')
    is_recorded() {
        hook A check
        prints t sql A "SELECT '$(spinglass kv get postgres-position/ledger | cut -d ' ' -f 3)' >= '$before'::pg_lsn"
    }
    eventually is_recorded
    hook B demote
    spinglass kv set postgres/ledger B
    eventually matches 'has WAL only up to' hook B promote
    spinglass kv set postgres/ledger A
    control B restart
    eventually prints 4 sql B 'SELECT count(*) FROM t'
    sql B "ALTER SYSTEM SET primary_slot_name = 'missing'"
    control B restart
    eventually matches 'does not stream' hook B check
    hook B follow
    eventually hook B check
    hook B stop
    hook B start
    eventually prints streaming sql B 'SELECT status FROM pg_stat_wal_receiver'
    eventually lists 'A B'
    sql B 'SELECT pg_wal_replay_pause()'
    eventually matches paused hook B check
    matches paused hook B promote
}

# A stopped checkpointer stands for one in a long fsync: neither reads new settings.
test_a_standby_is_listed_only_once_commits_wait_for_it() {
    first_server
    spinglass kv set postgres/ledger A
    hook A promote
    hook B follow
    local checkpointer
    checkpointer=$(sql A "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'")
    kill -STOP "$checkpointer"
    is_sync() { hook A check && prints sync sql A 'SELECT sync_state FROM pg_stat_replication'; }
    eventually is_sync
    throughout 3 lists A
    kill -CONT "$checkpointer"
    eventually lists 'A B'
}

# The store answers the script as it would over a long link: a write takes effect after its timeout.
test_commits_go_on_without_the_standby_though_the_store_is_slow() {
    first_server
    pair
    mkdir slow
    # shellcheck disable=SC2016 # These are the arguments of that script.
    printf '%s\n' '#!/bin/sh' "$(command -v spinglass)"' "$@"; code=$?; sleep 0.7; exit $code' >slow/spinglass
    chmod +x slow/spinglass
    control B stop
    commits() { PATH=$PWD/slow:$PATH hook A check; sql A 'INSERT INTO t VALUES (2)' 1; }
    eventually commits
    prints A spinglass kv get postgres/ledger
    control B start
    is_back() { PATH=$PWD/slow:$PATH hook A check && prints 'A B' spinglass kv get postgres/ledger; }
    eventually is_back
}

test_a_standby_is_not_listed_while_synchronous_commit_is_off() {
    first_server
    pair
    sql A 'CREATE ROLE app LOGIN'
    local scope
    for scope in SYSTEM 'DATABASE template1' 'ROLE app' 'ROLE app IN DATABASE postgres'; do
        sql A "ALTER $scope SET synchronous_commit = local"
        sql A 'SELECT pg_reload_conf()'
        matches 'synchronous_commit is off or local' hook A check
        prints A spinglass kv get postgres/ledger
        if [ "$scope" = 'ROLE app' ]; then
            job session psql -h 127.0.0.1 -p 5441 -U app -Xc 'SELECT pg_sleep(3600)' postgres
            eventually prints 1 sql A "SELECT count(*) FROM pg_stat_activity WHERE usename = 'app'"
        fi
        sql A "ALTER $scope RESET synchronous_commit"
        sql A 'SELECT pg_reload_conf()'
        if [ "$scope" = 'ROLE app' ]; then
            throughout 2 matches 'may still be off in the sessions' hook A check
            prints A spinglass kv get postgres/ledger
            sql A "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'app'"
        fi
        eventually lists 'A B'
    done
    sql A 'ALTER SYSTEM SET fsync = off'
    sql A 'SELECT pg_reload_conf()'
    warns() { hook A check; [ $? = 1 ]; }
    eventually warns
    matches 'fsync is off' hook A check
    prints 'A B' spinglass kv get postgres/ledger
}

test_a_server_starts_with_a_logging_collector_and_after_a_long_recovery() {
    prepare
    create data/A
    echo 'logging_collector = on' >>data/A/postgresql.conf
    # An earlier version of the script has left this file.
    as touch data/A/log
    hook A start
    eventually sql A 'SELECT 1'
    control A stop
    echo "restore_command = 'while [ ! -e $PWD/recovered ]; do sleep 0.1; done; exit 1'" >>data/A/postgresql.conf
    export PGCTLTIMEOUT=1
    hook A start
    fails sql A 'SELECT 1'
    touch recovered
    eventually sql A 'SELECT 1'
}

# There is no systemd here, so this gives the units' commands their user, environment and mounts.
test_the_documented_units_start_a_primary() {
    prepare
    local units=${repository:?}/deploy/postgresql environment
    mount -t tmpfs -o uid=postgres,mode=755 tmpfs /var/lib/postgresql
    cp "$units/spinglass-postgresql.service" "$units/../spinglass.service" .
    install -D -m 644 "$units/agent.conf" spinglass.service.d/postgresql.conf
    mount --rbind bin /usr/local/bin
    sed -i s,/usr/bin/spinglass,/usr/local/bin/spinglass, spinglass.service
    systemd-analyze verify ./spinglass.service ./spinglass-postgresql.service
    mapfile -t environment < <(documented guides/postgres-failover.md PGDATA= | sed "s,/usr/lib/postgresql/15/bin,${PATH%%:*},")
    setting() { sed -n "s/^$1=//p" "$units/$2"; }
    mkdir services
    documented guides/postgres-failover.md service.ledger >services/ledger.toml
    create /var/lib/postgresql/ledger
    prints postgres setting User agent.conf
    prints postgres setting User guard.conf
    # A server that a hook starts must not inherit any restriction of the agent's unit.
    local restriction
    mapfile -t restrictions < <(grep -oE '^(No|Protect|Private|Restrict|Memory|SystemCall|Capability)[A-Za-z]*' spinglass.service)
    for restriction in "${restrictions[@]}"; do
        grep -qE "^$restriction=(no|~|)$" "$units/agent.conf"
    done
    mount -o remount,bind,ro /
    export SPINGLASS_SOCKET=/run/postgresql/agent.sock
    unit() { as --no-new-privs --bounding-set -all env -i "${environment[@]}" SPINGLASS_SOCKET=$SPINGLASS_SOCKET sh -c "$1"; }
    unit "$(setting ExecStart spinglass-postgresql.service)"
    job a unit 'spinglass agent --name db1 --services-from services'
    eventually matches 'name the first primary' alarms
    spinglass kv set postgres/ledger db1
    eventually prints 5432 ports primary.ledger
    as psql -Xc 'CREATE TABLE t (n int)'
    unit 'pack stop; pack start'
    eventually as psql -Xc 'DROP TABLE t'
    spinglass leave
    unit "$(setting ExecStop spinglass-postgresql.service)"
    fails pg_isready
}
