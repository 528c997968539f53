"""Measures agents beside mosquitto. The parts are: throughput, persistent, idle, retained, wills.

Use a release build on an idle machine. Clients connect on their broker's loopback interface, and
brokers to each other by links with an MTU of 1,500. The last line is a report in JSON.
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
            ("mosquitto", "default"): [network.add(Mosquitto).start(MOSQUITTO)] * 2,
            ("mosquitto", "no_delay"): [network.add(Mosquitto).start(NO_DELAY)] * 2,
            ("bridged", "default"): bridged(network),
            ("bridged", "no_delay"): bridged(network, NO_DELAY),
            ("agents", "single"): (alone, alone),
            ("agents", "same"): (a, a),
            ("agents", "across"): (a, b),
        }
        # With QoS 1, the window is the number of messages in flight.
        for mode, window in ("qos0", 0), ("window20", 20), ("window1", 1):
            results = {path: [] for path in paths}
            for path in list(paths) * ROUNDS:
                results[path].append(load.stream(*paths[path], window, SECONDS))
            for (system, variant), runs in results.items():
                median = sorted(runs)[ROUNDS // 2]
                REPORT[mode].setdefault(system, {})[variant] = {
                    "rate": median.rate,
                    "is_exact": all(it.is_exact for it in runs),
                    "generator_cpu": median.generator_cpu,
                }


def persistent():
    """QoS 1 to a session that is saved each second, and its move with 1,000 queued messages."""
    session = {"clean": False, "session_expiry": 600}
    saving = "persistence true\nautosave_interval 1\npersistence_file {}.db\n"
    with Network() as network:
        a, b = network.fleet(2, ANONYMOUS + " --data-dir {name}")
        settings = (it + saving.format(n) for n, it in enumerate((MOSQUITTO, NO_DELAY)))
        brokers = [a, *(network.add(Mosquitto).start(it) for it in settings)]
        rounds = [[load.stream(it, it, 20, 3, **session) for it in brokers] for _ in range(ROUNDS)]
        ours, *theirs = (sorted(runs)[ROUNDS // 2].rate for runs in zip(*rounds, strict=True))
        REPORT["persistent"] = {"agent": ours, "mosquitto": max(theirs)}
        a.connect("mover", **session).subscribe("moved").disconnect()
        a.connect().publish_all(("moved", bytes(1000)) for _ in range(1000))
        start = time.monotonic()
        b.connect("mover", **session).messages(1000)
        REPORT["persistent"]["move_seconds"] = time.monotonic() - start


def idle():
    """The resident memory for many idle clients with one subscription each."""
    with Network() as network:
        agent, _ = network.fleet(2)
        for broker in (network.add(Mosquitto).start(MOSQUITTO), agent):
            clients = [broker.connect(keep_alive=600).subscribe(f"in/{n}") for n in range(MANY)]
            time.sleep(3)
            name = "agent" if broker is agent else "mosquitto"
            REPORT["idle_megabytes"][name] = broker.memory() / 1e6
            for client in clients:
                client.ping()
                client.close()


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
    return seconds


def retained():
    """The seconds from CONNECT to the last of many retained messages, 5 s after an agent starts."""
    with Network() as network:
        agent, _ = network.fleet(2)
        mosquitto = network.add(Mosquitto).start(NO_DELAY)
        for broker in (agent, mosquitto):
            messages = ((f"state/{n:05}", load.payload(n)) for n in range(MANY))
            broker.connect().publish_all(messages, retain=True)
        newcomer, start = network.add(), time.monotonic()
        newcomer.start(ANONYMOUS)
        time.sleep(max(0, start + 5 - time.monotonic()))
        for name, broker in ("agent", newcomer), ("mosquitto", mosquitto):
            REPORT["retained"][name] = [fetch_retained(broker, qos) for qos in (1, 0)]


def wills():
    """The wills that reach another broker within 20 s, after one with 100 clients is killed."""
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
        REPORT["wills"] = {
            "seconds": seconds,
            "each_once": counts.total() == len(counts) == 100,
            "bridged": len(watchers[1].drain()),
        }


if __name__ == "__main__":
    PARTS = scenarios_in(__name__)
    run_all(PARTS, isolate(__doc__, PARTS), workers=1)
    print(json.dumps(REPORT))
