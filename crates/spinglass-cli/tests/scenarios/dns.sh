# shellcheck shell=bash disable=SC2317 # Helpers are called through their names.
# DNS, as `dig` and CoreDNS see it.

status() { matches "status: $1" lookup "${@:2}"; }

test_names_of_consul_and_their_parents_exist() {
    agent a --region /dc1 --dns-domain consul
    agent b.example --region /eu/paris --seeds 127.0.0.1
    spinglass service add web --port 80 --tag v2 --check none
    at b.example service add db --port 81 --check none
    fleet_has 2
    for name in web.service.dc1 v2.web.service.dc1.dc _web._tcp _web._v2.service.dc1 a.node.dc1 \
        db.service.paris.eu b.example.node.eu.dc; do
        prints 127.0.0.1 lookup +short "$name.consul"
        while [[ $name = *.* ]]; do name=${name#*.}; status NOERROR "$name.consul"; done
    done
    for name in web.service.dc2 db.service.dc1 rome.eu.dc nothing ample.node.eu "it's.node"; do
        status NXDOMAIN "$name.consul"
    done
}

test_a_silent_region_is_a_server_failure() {
    agent a --region /eu
    agent b --region /us --seeds 127.0.0.1
    at b service add db --port 81 --check none
    fleet_has 2
    signal b STOP
    status SERVFAIL db.service.spinglass
    signal b CONT
    eventually prints 81 ports db
}

test_classes_opcodes_and_edns_follow_the_rfcs() {
    agent a
    local name=a.node.spinglass
    status REFUSED $name A CH
    status REFUSED $name A CLASS77
    status BADVERS +edns=1 +noednsnegotiation $name
    matches 'opcode: STATUS, status: NOTIMP' lookup +opcode=status $name
    matches 'EDNS: version: 0' lookup +opcode=status $name
    status FORMERR +header-only $name
    matches 'flags: do;' lookup +dnssec $name
    prints 127.0.0.1 lookup +short +ednsopt=100:ab +ednsflags=0x80 +zflag a.node.dc1.spinglass
    fails matches 'EDNS:' lookup +noedns $name
}

test_other_machines_need_permission_and_have_a_rate() {
    add_machine
    ip -n far addr add 10.77.0.9/24 dev eth0
    matches dns-allow timeout "$HANG_LIMIT" spinglass agent --dns 0.0.0.0
    agent a --dns 0.0.0.0 --dns-allow 10.77.0.0/30 --dns-rate 2
    # from TIMEOUT SOURCE OPTION...
    from() { far dig +short +time="$1" +tries=1 @10.77.0.1 -p 7753 -b "${@:2}" a.node.spinglass; }
    prints 127.0.0.1 lookup +short a.node.spinglass
    for protocol in +notcp +tcp; do
        prints 127.0.0.1 from "$HANG_LIMIT" 10.77.0.2 $protocol
        fails from 2 10.77.0.9 $protocol
    done
    matches 'timed out' from 2 10.77.0.2 {1..6}.service.spinglass
}

test_coredns_forwards_as_documented() {
    agent a
    documented reference/dns.md 'forward .' >Corefile
    job coredns coredns
    eventually prints 127.0.0.1 dig +short @127.0.0.1 a.node.spinglass
}
