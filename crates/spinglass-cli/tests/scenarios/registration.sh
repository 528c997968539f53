# shellcheck shell=bash disable=SC2317 # Helpers are called through their names.
# Declarations and checks at a real agent. The registry's seeded test covers their combinations.

own() { spinglass service list --own; }

test_an_edited_and_renamed_file_changes_its_instance_in_place() {
    mkdir services
    printf '[service.web]\nport = 80\nweight = 100\ncheck = "run:sleep 2"\n' >services/a.toml
    agent a --services-from services
    eventually prints 80 ports web
    sed -i s/100/50/ services/a.toml
    mv services/a.toml services/b.toml
    throughout 5 prints 80 ports web
    eventually matches ' 50 80 ' lookup +short SRV web.service.spinglass
}

test_slow_checks_delay_nothing_and_lose_nothing() {
    mkdir services
    for port in $(seq 30); do
        printf '[[service.app]]\nport = %s\ncheck = { run = "sleep 300", every = "5m", timeout = "5m" }\n' "$port"
    done >services/a.toml
    printf '[service.db]\nport = 81\ncheck = { run = "sleep 9", every = "1m", timeout = "1m" }\n' >services/b.toml
    agent a --services-from services
    web_server 'server { listen 80; }'
    spinglass service add web --port 80
    signal nginx STOP
    curl -fsS -X PUT -H 'Content-Type: application/json' http://127.0.0.1:7780/v1/self/services/web \
        -d '{"port": 80, "check": {"http": "/", "every": "5m", "timeout": "5m"}}'
    prints 80 ports web
    eventually prints 81 ports db
    matches SERVFAIL lookup app.service.spinglass
}

test_commands_are_visible_at_once_and_outlast_a_crash() {
    mkdir services
    printf '[[service.job]]\nport = %s\ncheck = "ttl:10m"\n' 1 2 >services/job.toml
    agent a --services-from services --state state
    eventually matches job own
    for _ in 1 2 3; do
        spinglass service report job fail
        prints '' ports job
        spinglass service report job pass
        prints '1 2' ports job
        spinglass service add web --port 80 --check none
        prints 80 ports web
        spinglass service remove web
        prints '' ports web
    done
    spinglass service drain job:2 --no-wait
    stop a KILL
    agent a --services-from services --state state
    eventually prints 1 ports job
    matches draining own
}

test_alarms_last_and_a_damaged_state_is_not_overwritten() {
    mkdir services
    seq 161 | xargs printf '[[service.web]]\nport = %s\ncheck = "none"\n' >services/web.toml
    echo damaged >state.services
    agent a --services-from services --state state
    eventually matches 'at most 160' alarms
    throughout 5 matches 'at most 160' alarms
    rm services/web.toml
    eventually matches 'left as it is' alarms
    fails spinglass service add db --port 1 --check none
    prints damaged cat state.services
}

test_checks_go_to_the_address_that_clients_get() {
    add_machine
    spinglass keygen --group key
    agent a --bind 10.77.0.1 --group-key key
    web_server 'server { listen 127.0.0.1:80; listen 81; }'
    matches 'failing.*80 of 10.77.0.1' spinglass service add web --port 80
    matches passing spinglass service add web --port 81
}

test_https_checks_verify_and_send_method_and_headers() {
    certificate() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "$@" 2>/dev/null; }
    certificate -subj /CN=ca -keyout ca.key -out ca.pem
    certificate -subj /CN=shop -keyout shop.key -out shop.pem -CA ca.pem -CAkey ca.key \
        -addext subjectAltName=DNS:shop.example.org -addext basicConstraints=CA:FALSE
    web_server "server { listen 8444 ssl; ssl_certificate ca.pem; ssl_certificate_key ca.key; }
        server { listen 8443 ssl; ssl_protocols TLSv1.2; ssl_certificate shop.pem; ssl_certificate_key shop.key;
        if (\$host != shop.example.org) { return 404; } if (\$request_method != HEAD) { return 405; } return 200; }"
    mkdir services
    documented guides/register-services.md service.shop | sed "s,/etc/shop,$PWD," >services/shop.toml
    agent a --services-from services --state state
    eventually prints 8443 ports shop
    add() { spinglass service add web --port 8443 --check https:/ "$@"; }
    local host=(--check-header 'Host: shop.example.org')
    matches 'failing: TLS.*UnknownIssuer' add "${host[@]}"
    matches 'failing: TLS.*name' add --check-ca ca.pem
    matches 'self-signed.*verify = false' spinglass service add self --port 8444 --check https:/ --check-ca ca.pem
    matches 'HTTP 404' add --check-insecure
    matches 'HTTP 405' add --check-insecure "${host[@]}"
    matches passing add --check-ca ca.pem "${host[@]}" --check-method HEAD
    stop a
    agent a --state state
    eventually prints 8443 ports web
}

test_reasons_are_current_and_those_of_the_program() {
    printf '#!/bin/sh\necho; cat reason >&2; exit 1\n' >bin/docker
    chmod +x bin/docker
    echo 'permission denied' >reason
    agent a
    matches 'permission denied' spinglass service add web --port 1 --check docker:web --every 2s
    echo 'No such container' >reason
    eventually matches 'No such container' spinglass service show web
    matches 'not been booted|Failed to connect|chroot' spinglass service add db --port 1 --check systemd:db
}

test_a_policy_does_not_bring_back_a_failing_instance() {
    agent a
    spinglass service add web --port 1 --check run:true
    spinglass service add web --port 2 --check run:true
    spinglass service add web --port 3 --check 'run:exit 2'
    spinglass service policy set web 'SELECT 100 AS weight FROM instances WHERE port > 1'
    eventually prints 2 ports web
}

test_an_invalid_file_that_is_renamed_keeps_its_services_and_drains() {
    mkdir services
    printf '[service.web]\nport = 80\ncheck = "none"\ndrain = "1s"\n' >services/a.toml
    agent a --services-from services --state new/
    test -s new/state.key
    eventually prints 80 ports web
    spinglass service drain web
    echo 'bad=[' >>services/a.toml
    eventually matches a.toml alarms
    mv services/a.toml services/b.toml
    eventually matches b.toml alarms
    matches draining spinglass service show web
    sed -i '$d' services/b.toml
    eventually fails matches b.toml alarms
    matches draining spinglass service show web
    rm services/b.toml
    eventually fails matches draining spinglass service show web
}
