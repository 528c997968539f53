"""Measures agents beside mosquitto. The parts are: throughput, persistent, idle, retained, wills.

Use a release build on an idle machine. Clients connect on their broker's loopback interface, and
brokers to each other by links with an MTU of 1,500. The last line has the results of throughput
and idle in JSON.
"""

import json
import time
from collections import Counter, defaultdict

import load
import packets as p
from runner import equal, isolate, run_all, scenarios_in, wait
from testbed import ANONYMOUS, PORT, Mosquitto, Network

# By default, mosquitto drops what exceeds a queue of 1,000 messages.
MOSQUITTO = "allow_anonymous true\nmax_queued_messages 100000\n"
# This setting helps with some loads and hurts with others. The better result counts.
NO_DELAY = MOSQUITTO + "set_tcp_nodelay true\n"
ROUNDS, SECONDS = 3, 1
MANY = 10_000
REPORT = defaultdict(dict)


def target(text, is_met):
    print(f"  target {'met' if is_met else 'MISSED'}: {text}")


def bridged(network, settings=MOSQUITTO):
    sink = network.add(Mosquitto).start(settings)
    bridge = f"connection bridge\naddress {sink.address}:{PORT}\ntopic # out 1"
    source = network.add(Mosquitto).start(settings + bridge)
    source.connect().publish("ready", "yes", retain=True)
    wait(lambda: sink.retained("ready"), {"ready": "yes"})
    return source, sink


def throughput():
    with Network() as network, Network() as other:
        a, b = network.fleet(2)
        (alone,) = other.fleet(1)
        paths = {
            "mosquitto": [network.add(Mosquitto).start(MOSQUITTO)] * 2,
            "mosquitto, no delay": [network.add(Mosquitto).start(NO_DELAY)] * 2,
            "bridged": bridged(network),
            "bridged, no delay": bridged(network, NO_DELAY),
            "single agent": (alone, alone),
            "same agent of two": (a, a),
            "another agent": (a, b),
        }
        for window in (0, 20, 1):
            mode = f"QoS 1, window {window}" if window else "QoS 0"
            print(f"{mode}: messages of {load.PAYLOAD} bytes per second, median of {ROUNDS}")
            results = {name: [] for name in paths}
            for name in list(paths) * ROUNDS:
                results[name].append(load.stream(*paths[name], window, SECONDS))
            rates = {}
            for name, runs in results.items():
                median = sorted(runs)[ROUNDS // 2]
                rates[name] = median.rate
                REPORT[mode][name] = {
                    "rate": median.rate,
                    "is_exact": all(it.is_exact for it in runs),
                    "generator_cpu": median.generator_cpu,
                }
                print(
                    f"  {name:19}{median.rate:10,.0f} ({min(runs).rate:,.0f} to "
                    f"{max(runs).rate:,.0f}), lost {sum(it.lost for it in runs)}, "
                    f"sequence {'exact' if all(it.is_exact for it in runs) else 'BROKEN'}, "
                    f"generator at {median.generator_cpu:.0%} of a core"
                )
            for ours, theirs, share in (
                ("single agent", "mosquitto", 1),
                ("same agent of two", "mosquitto", 1),
                ("another agent", "mosquitto", 0.5),
                ("another agent", "bridged", 1),
            ):
                ratio = rates[ours] / max(rates[theirs], rates[f"{theirs}, no delay"])
                is_met = ratio >= share and all(it.is_exact for it in results[ours])
                target(f"{ours} / {theirs} = {ratio:.2f}, at least {share}, no loss", is_met)


def persistent():
    print("QoS 1 to a persistent session, window 20, saved each second or sooner")
    session = {"clean": False, "session_expiry": 600}
    saving = "persistence true\nautosave_interval 1\npersistence_file {}.db\n"
    with Network() as network:
        a, b = network.fleet(2, ANONYMOUS + " --data-dir {name}")
        settings = (it + saving.format(n) for n, it in enumerate((MOSQUITTO, NO_DELAY)))
        brokers = [a, *(network.add(Mosquitto).start(it) for it in settings)]
        rounds = [[load.stream(it, it, 20, 3, **session) for it in brokers] for _ in range(ROUNDS)]
        ours, *theirs = (sorted(runs)[ROUNDS // 2].rate for runs in zip(*rounds, strict=True))
        target(f"{ours:,.0f} / {max(theirs):,.0f} per second, at least 1", ours >= max(theirs))
        a.connect("mover", **session).subscribe("moved").disconnect()
        a.connect().publish_all(("moved", bytes(1000)) for _ in range(1000))
        start = time.monotonic()
        b.connect("mover", **session).messages(1000)
        seconds = time.monotonic() - start
        target(f"1,000 messages of 1 KB move and arrive in {seconds:.3f} s, within 1", seconds <= 1)


def idle():
    print(f"{MANY:,} idle clients with one subscription each: resident memory")
    with Network() as network:
        agent, _ = network.fleet(2)
        for broker in (network.add(Mosquitto).start(MOSQUITTO), agent):
            before = broker.memory() / 1e6
            clients = [broker.connect(keep_alive=600).subscribe(f"in/{n}") for n in range(MANY)]
            time.sleep(3)
            after = broker.memory() / 1e6
            REPORT["idle_megabytes"]["agent" if broker is agent else "mosquitto"] = after
            print(f"  {type(broker).__name__}: {after:.1f} MB, from {before:.1f} MB")
            for client in clients:
                client.ping()
                client.close()
        target("100 MB", after <= 100)


def fetch_retained(broker, qos):
    start = time.monotonic()
    client = broker.connect(version=p.V3)
    client.send(p.subscribe(p.V3, {"state/+": qos}))
    # This read is not buffered, so that the receiver gets all that follows.
    equal(client.socket.recv(5), p.frame(p.SUBACK, bytes([0, 1, qos])))
    size = len(p.publish(p.V3, "state/00000", load.payload(0), qos))
    receiver = load.Receiver(client, size, qos)
    client.socket.settimeout(10)
    while receiver.count < MANY:
        receiver.receive()
    seconds = time.monotonic() - start
    equal(len(set(zip(receiver.high, receiver.low, strict=True))), MANY)
    print(f"  {type(broker).__name__}, QoS {qos}: {seconds:.3f} s")
    return seconds


def retained():
    print(f"{MANY:,} retained messages: from CONNECT to the last, 5 s after the agent's start")
    with Network() as network:
        agent, _ = network.fleet(2)
        mosquitto = network.add(Mosquitto).start(NO_DELAY)
        for broker in (agent, mosquitto):
            messages = ((f"state/{n:05}", load.payload(n)) for n in range(MANY))
            broker.connect().publish_all(messages, retain=True)
        newcomer, start = network.add(), time.monotonic()
        newcomer.start(ANONYMOUS)
        time.sleep(max(0, start + 5 - time.monotonic()))
        seconds = [fetch_retained(it, qos) for it in (newcomer, mosquitto) for qos in (1, 0)]
        target("2 s", max(seconds[:2]) <= 2)


def wills():
    print("A broker with 100 clients is killed: wills at another, within 20 s")
    with Network() as network:
        pairs = [network.fleet(3)[:2], bridged(network)]
        watchers = [sink.connect().subscribe("will/+") for _, sink in pairs]
        for (source, _), watcher in zip(pairs, watchers, strict=True):
            for number in range(100):
                source.connect(will=p.Will(f"will/{number}", retain=number < 50))
            watcher.drain(source.connect())
        start = time.monotonic()
        for source, _ in pairs:
            source.kill()
        found = watchers[0].messages(100)
        seconds = time.monotonic() - start
        time.sleep(max(0, 20 - seconds))
        counts = Counter(it.topic for it in found + watchers[0].drain())
        print(f"  agents: {counts.total()}, {len(counts)} distinct, 100 after {seconds:.1f} s")
        print(f"  bridged mosquittos: {len(watchers[1].drain())}")
        target("15 s, each once", seconds <= 15 and counts.total() == len(counts) == 100)


if __name__ == "__main__":
    PARTS = scenarios_in(__name__)
    run_all(PARTS, isolate(__doc__, PARTS), workers=1)
    print(json.dumps(REPORT))
