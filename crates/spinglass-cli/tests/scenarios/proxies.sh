# shellcheck shell=bash
# Real proxies with the manual's configurations. Servers answer with their port, and keep it open
# while their check fails, so no retry hides a server that should be gone.

servers() {
    web_server "server { listen 8081; listen 8082; listen 8083; location / { return 200 '\$server_port\n'; }
        location /healthz { if (-f $PWD/sick\$server_port) { return 500; } return 200; } }"
}
offer() { at "${2:-a}" service add web --port "$1" --check http:/healthz --every 1s "${@:3}"; }
answers() { curl -s -m "$HANG_LIMIT" 'http://127.0.0.1:8000/[1-60]' | sort -u | xargs; }

# The argument starts the proxy.
follows_the_catalogue() {
    servers
    agent a
    agent b --state b --seeds 127.0.0.1
    offer 8081 b; offer 8082 b --weight 50; offer 8083 b
    "$1"
    eventually prints '8081 8082 8083' answers
    touch sick8082
    at b service remove web:8083
    eventually prints 8081 answers
    # The agent of the only server restarts, and then the proxy's, which has no seeds or state.
    stop b
    throughout 3 prints 8081 answers
    agent b --state b --seeds 127.0.0.1
    throughout 3 prints 8081 answers
    eventually prints 8081 ports web
    signal b STOP
    stop a KILL
    agent a
    throughout 3 prints 8081 answers
    signal b CONT
    rm sick8082
    eventually prints '8081 8082' answers
    at b service remove web
    eventually fails matches 808 answers
}

run_haproxy() { mkdir -p /run/haproxy; job haproxy haproxy -W -db -f haproxy.cfg; }
start_haproxy() {
    documented guides/haproxy.md server-template >haproxy.cfg
    run_haproxy
    job sync spinglass service haproxy /run/haproxy/admin.sock web
}
start_envoy() {
    documented guides/envoy-traefik.md 'type: EDS' >envoy.yaml
    job envoy "$ENVOY" -c envoy.yaml --concurrency 1 --log-level warn --disable-hot-restart
}
start_traefik() {
    documented guides/envoy-traefik.md discovery/traefik >traefik.yaml
    printf '%s\n' '  file: {filename: routes.yaml}' 'entryPoints: {web: {address: "127.0.0.1:8000"}}' \
        'global: {checkNewVersion: false, sendAnonymousUsage: false}' >>traefik.yaml
    echo "http: {routers: {web: {rule: 'PathPrefix(\"/\")', service: web@http}}}" >routes.yaml
    job traefik traefik --configFile traefik.yaml
}
start_nginx() {
    documented guides/templates.md 'cat > web.tmpl' | sh
    echo "daemon off; user root; pid $PWD/proxy.pid; error_log stderr; events {} http { access_log off;
        include $PWD/web.conf; server { listen 8000; location / { proxy_pass http://web; } } }" >proxy.conf
    job proxy nginx -c "$PWD/proxy.conf"
    job render spinglass service render web.tmpl web.conf --then "nginx -c $PWD/proxy.conf -s reload"
}
test_haproxy_follows_the_catalogue() { follows_the_catalogue start_haproxy; }
test_envoy_follows_the_catalogue() { follows_the_catalogue start_envoy; }
test_traefik_follows_the_catalogue() { follows_the_catalogue start_traefik; }
test_nginx_follows_the_catalogue() { follows_the_catalogue start_nginx; }

test_traefik_applies_weights() {
    servers
    agent a
    offer 8081; offer 8082 a --weight 50; offer 8083
    start_traefik
    eventually prints 12 sh -c "curl -s 'http://127.0.0.1:8000/[1-60]' | grep -c 8082"
}

test_traefik_fails_over_to_another_region() {
    servers
    agent a --region /eu
    agent b --region /us --seeds 127.0.0.1
    offer 8082 b
    start_traefik
    eventually prints 8082 answers
    offer 8081 a
    eventually prints 8081 answers
    spinglass service remove web
    eventually prints 8082 answers
    throughout 4 prints 8082 answers
}

test_haproxy_follows_with_each_algorithm_and_after_reloads() {
    servers
    agent a
    start_haproxy
    offer 8081 a --weight 50; offer 8082 a --weight 70
    eventually prints '8081 8082' answers
    for algorithm in roundrobin static-rr leastconn first source uri random 'url_param id' 'hdr(host)' rdp-cookie; do
        documented guides/haproxy.md server-template | sed "s/leastconn/$algorithm/" >haproxy.cfg
        echo "    http-response set-header algorithm '$algorithm'" >>haproxy.cfg
        signal haproxy USR2
        eventually matches "algorithm: ${algorithm%(*}" curl -sI http://127.0.0.1:8000/
        for pair in 8081:8082 8082:8081; do
            offer "${pair%:*}" a --weight 50
            spinglass service add web --port "${pair#*:}" --check 'run:exit 2'
            eventually prints "${pair%:*}" answers
        done
    done
}

test_haproxy_gets_what_can_be_applied_and_an_alarm_names_the_rest() {
    servers
    agent a
    documented guides/haproxy.md server-template | sed s/1-20/1-2/ >haproxy.cfg
    run_haproxy
    offer 8081; offer 8082; offer 8083
    job sync spinglass service haproxy /run/haproxy/admin.sock missing web
    eventually prints '8081 8082' answers
    eventually matches 'slots for 2 servers, and 3' alarms
    fails spinglass service haproxy /run/haproxy/admin.sock web --once
    touch sick8081
    eventually prints '8082 8083' answers
    eventually fails matches 'slots for' alarms
    matches 'backend missing' alarms
    stop sync KILL
    eventually fails matches proxy alarms
}

test_a_tag_selects_instances_for_proxies_templates_and_http() {
    servers
    agent a --region /eu
    agent b --region /us --seeds 127.0.0.1
    offer 8081; offer 8082 a --tag v2; offer 8083 b --tag v2
    documented guides/haproxy.md server-template >haproxy.cfg
    run_haproxy
    job sync spinglass service haproxy /run/haproxy/admin.sock web=v2.web
    eventually prints 8082 answers
    echo '{{ service("v2.web") | map(attribute="port") | join(",") }} {{ services() | join(",") }}' >template
    prints '8082 web' spinglass service render template -
    touch sick8082
    eventually prints 8083 answers
    matches ':8083' curl -s http://127.0.0.1:7780/v1/services/v2.web
    fails matches v2 curl -s http://127.0.0.1:7780/v1/discovery/traefik
    matches 'BACKEND=SERVICE' spinglass service haproxy --once /run/haproxy/admin.sock web=no_name
    prints 8083 answers
}

test_haproxy_gets_the_last_servers_after_a_reload_without_an_agent() {
    servers
    agent a
    start_haproxy
    offer 8081
    eventually prints 8081 answers
    stop a KILL
    echo '    http-response set-header reloaded yes' >>haproxy.cfg
    signal haproxy USR2
    eventually matches reloaded curl -sI http://127.0.0.1:8000/
    eventually prints 8081 answers
}
