"""Limits are enforced, and bad clients cost bounded memory and none of the others' messages."""

import random
import socket
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress

import packets as p
from client import texts
from runner import equal, isolate, run_all, scenarios_in, wait
from testbed import ANONYMOUS, Network, wait_for_fleet

MIB = 1 << 20
PACKET_MAX = 8 * MIB


@contextmanager
def watched_agent(growth_mib, options=""):
    """An agent with a cap on the growth of its peak memory, and two clients that lose nothing."""

    def exchange():
        for start in range(0, 100_000, 10):
            is_last = done.wait(0.1)
            sent = [str(number) for number in range(start, start + 10)]
            publisher.publish_all(("healthy", text) for text in sent)
            equal(texts(subscriber.drain(publisher)), sent)
            if is_last:
                return

    with Network() as network, ThreadPoolExecutor(1) as pool:
        agent = network.add().start(f"{ANONYMOUS} {options}")
        publisher, subscriber = agent.connect(), agent.connect().subscribe("healthy")
        before, done = agent.memory(), threading.Event()
        healthy = pool.submit(exchange)
        try:
            yield agent
        finally:
            done.set()
        healthy.result()
        growth = (agent.memory("VmHWM") - before) // MIB
        print(f"peak memory grew by {growth} MiB, of {growth_mib} allowed\n", end="")
        assert growth <= growth_mib


def message_of(size, topic="large"):
    overhead = len(p.publish(p.V5, topic, bytes(size - 99), 1)) - (size - 99)
    return p.publish(p.V5, topic, random.Random(size).randbytes(size - overhead), 1)


def oversized_packets_are_refused_by_their_header():
    with watched_agent(32) as agent:
        # No body follows, so an agent that waits for it fails.
        for size in (PACKET_MAX - 4, 100 * MIB, 256 * MIB - 1) * 20:
            for version in p.VERSIONS:
                client = agent.connect(version=version)
                client.send(bytes([p.PUBLISH]) + p.varint(size))
                client.expelled(0x95)
            client = agent.open()
            client.send(bytes([p.CONNECT]) + p.varint(size))
            assert all(packet.code for packet in client.ended())


def the_largest_packet_crosses_agents():
    with Network() as network:
        agents = network.fleet(2)
        subscribers = [agent.connect().subscribe("large") for agent in agents]
        publisher, data = agents[0].connect(), message_of(PACKET_MAX)
        equal(publisher.connack.values["packet_max"], PACKET_MAX)
        publisher.send(data)
        equal(publisher.expect(p.PUBACK, 1).code, 0)
        for subscriber in subscribers:
            found = subscriber.message()
            assert found.size == PACKET_MAX and data.endswith(found.payload)
        publisher.publish("kept", "x" * 7 * MIB, retain=True)
        wait(lambda: len(network.hosts[1].retained().get("kept", "")), 7 * MIB)
        equal(len(network.add().start(ANONYMOUS).retained()["kept"]), 7 * MIB)


def damaged_packets_harm_nobody():
    chance = random.Random(1)
    with watched_agent(32) as agent:
        for number in range(1500):
            version = chance.choice(list(p.VERSIONS))
            data = bytearray(
                p.connect(version, f"c{number}", will=p.Will("w", expiry=5), receive_max=3)
                + p.subscribe(version, {"a/+": 1, "b/#": 0}, subscription_ids=300)
                + p.publish(version, "a/b", "x", 2, retain=True, alias=1, pairs=("k", "v"))
                + p.ack(p.PUBREL, 1)
                + p.unsubscribe(version, ["a/+"])
            )
            for _ in range(chance.randint(1, 3)):
                data[chance.randrange(len(data))] = chance.choice([0, 255, chance.randrange(256)])
            with closing(agent.open(version)) as client:
                client.send(data)
                with suppress(OSError):
                    client.socket.shutdown(socket.SHUT_WR)
                with suppress(ConnectionError):
                    client.stream.read()


def announced_sizes_reserve_no_memory():
    start = message_of(PACKET_MAX)[:100]
    with watched_agent(64) as agent:
        for _ in range(1000):
            agent.connect().send(start)
        strangers = [agent.open() for _ in range(200)]
        for client in strangers[::2]:
            client.send(p.connect(p.V5, "stalled")[:-1])
        agent.connect().ping()
        agent.connect().publish("large", bytes(MIB))
        for client in strangers:
            equal(client.ended(), [])


def stalled_packets_take_bounded_memory():
    """The clients offer 800 MiB. The agent may disconnect them, or stop reading."""
    data = message_of(2 * MIB)[:-1]
    with watched_agent(384) as agent:
        for _ in range(400):
            client = agent.connect()
            client.socket.settimeout(0.05)
            with suppress(TimeoutError):
                client.send(data)
        agent.connect().publish("large", bytes(MIB))


def a_subscriber_that_never_reads_costs_one_queue():
    """The flood has 250 MiB. Beside the queues and the history, a write to a slow disk holds an
    earlier state of the history in memory."""
    payload = bytes(64 << 10)
    with watched_agent(192) as agent:
        for qos in (0, 1):
            agent.connect().subscribe("flood", options=qos)
        publisher, reader = agent.connect(), agent.connect().subscribe("flood")
        had_alarm = False
        for start in range(0, 4000, 20):
            sent = [p.short(number) + payload for number in range(start, start + 20)]
            publisher.publish_all(("flood", it) for it in sent)
            assert [it.payload for it in reader.messages(20)] == sent
            # The alarm may be over before the flood is.
            had_alarm = had_alarm or agent.has_mqtt_alarm()
        wait(lambda: had_alarm or agent.has_mqtt_alarm())


def a_client_that_ignores_answers_takes_bounded_memory():
    with watched_agent(48) as agent:
        client = agent.connect()
        client.socket.settimeout(2)
        with suppress(TimeoutError):
            for _ in range(100):
                client.send(p.frame(p.PINGREQ) * (MIB // 2))


def a_full_queue_keeps_its_oldest_messages():
    with watched_agent(96, "--in-memory") as agent:
        session = {"clean": False, "session_expiry": 600}
        agent.connect("away", **session).subscribe("flood").disconnect()
        agent.connect().publish_all(("flood", p.short(n) + bytes(64 << 10)) for n in range(320))
        wait(agent.has_mqtt_alarm)
        client = agent.connect("away", **session)
        found = client.messages(240) + client.drain()
        assert len(found) <= 256, len(found)
        equal([it.payload[:2] for it in found], [p.short(n) for n in range(len(found))])


def a_long_queue_lies_on_disk_and_follows_its_client():
    with Network() as network:
        a, b = network.fleet(2, ANONYMOUS + " --data-dir {name}")
        session = {"clean": False, "session_expiry": 600}
        a.connect("away", **session).subscribe("flood").disconnect()
        a.connect().publish_all(("flood", p.short(n) + bytes(64 << 10)) for n in range(640))
        wait(lambda: b.metric("mqtt_fleet_queued"), 640)
        wait(lambda: a.metric("mqtt_queued_disk_bytes") > 20 * MIB > a.metric("mqtt_queued_bytes"))
        a.kill()
        wait_for_fleet(a.start(), b)
        client = b.connect("away", **session)
        found = client.messages(640) + client.drain()
        equal([it.payload[:2] for it in found], [p.short(n) for n in range(640)])
        wait(lambda: [it.metric("mqtt_queued_disk_bytes") for it in (a, b)], [0, 0])
        assert not a.has_mqtt_alarm() and not b.has_mqtt_alarm()


def connections_are_limited():
    def is_accepted():
        client = agent.open()
        client.send(p.connect(p.V5, ""))
        answer = client.read()
        return bool(answer) and answer.code == 0

    with watched_agent(32, "--mqtt-max-connections 20") as agent:
        clients = [agent.connect() for _ in range(18)]
        assert not any(is_accepted() for _ in range(5))
        clients.pop().disconnect()
        wait(is_accepted)
        for client in clients:
            client.ping()


def subscriptions_are_limited():
    with watched_agent(48, "--mqtt-max-subscriptions 4096") as agent:
        for version, refusal in ((p.V3, 0x80), (p.V5, 0x97)):
            client = agent.connect(version=version)
            for start in range(0, 4096, 256):
                client.subscribe(*(f"f/{number}/+" for number in range(start, start + 256)))
            equal(client.try_subscribe({"more": 1, "f/0/+": 0}).codes, [refusal, 0])
            client.unsubscribe("f/0/+")
            client.subscribe("more").publish("f/4095/a", "x")
            equal(client.message().text, "x")
        client = agent.connect().subscribe(*(f"$share/g{number}/a" for number in range(32)))
        equal(client.try_subscribe({"$share/more/a": 1}).codes, [0x97])
        agent.connect().subscribe("$share/g0/a")
        wait(lambda: 'kind="mqtt_limit"' in agent.get("/metrics"))
        client.unsubscribe("$share/g1/a")
        wait(lambda: client.try_subscribe({"$share/more/a": 1}).codes, [1])


def topics_and_properties_are_limited():
    with watched_agent(32) as agent:
        topic, pairs = "x" * 255, [("k", str(number)) for number in range(256)]
        client = agent.connect().subscribe(topic)
        client.publish(topic, pairs=pairs)
        equal(client.message().values["pairs"], pairs)
        equal(client.try_subscribe({topic + "x": 1}).codes, [0x8F])
        for refused in (topic + "x", "&items", "$SYS/broker/gaps", "$share/g/a"):
            assert client.try_publish(refused).code >= 0x80, refused
        client.send(p.publish(p.V5, topic, "", 1, pairs=[*pairs, ("one", "more")]))
        assert client.read().code >= 0x80


if __name__ == "__main__":
    SCENARIOS = scenarios_in(__name__)
    run_all(SCENARIOS, isolate(__doc__, SCENARIOS), workers=4)
