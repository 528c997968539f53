"""Persistent sessions across restarts, moves between agents, and a load balancer."""

import random
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

import accounts
import packets as p
from client import Client, texts, unique
from failures import DURABLE
from runner import equal, isolate, run_all, scenarios_in, wait
from testbed import ANONYMOUS, Balancer, Network, wait_for_fleet

PERSISTENT = {"clean": False, "session_expiry": 600}
GAPS = "$SYS/broker/gaps"


def crash_after_saving(agent):
    """Kills an agent once its sessions are on its disk. A crash may lose the last second."""
    file = Path(agent.name, "state.mqtt.sessions")
    # The second marker shows that the write with the first one is complete.
    for marker in (unique(), unique()):
        agent.connect(marker, **PERSISTENT).disconnect()
        wait(lambda marker=marker: file.exists() and marker.encode() in file.read_bytes())
    agent.kill()


def resume(agent, name="device"):
    client = agent.connect(name, **PERSISTENT)
    assert client.connack.present
    return client


def publish_numbers(agent, start, end):
    agent.connect().publish_all(("data", str(number)) for number in range(start, end))


def numbers(messages):
    return [int(text) for text in texts(messages)]


def a_session_survives_a_stop_and_a_crash_with_its_open_deliveries():
    with Network() as network:
        (a,) = network.fleet(1, DURABLE)
        client = a.connect("device", receive_max=2, **PERSISTENT).subscribe("data", options=2)
        publisher = a.connect()
        for number in range(50):
            publisher.publish("data", str(number), 2)
        first, second = client.messages(2, ack=False)
        client.send(p.ack(p.PUBREC, first.number))
        client.expect(p.PUBREL, first.number)
        publish_numbers(a.stop().start(), 50, 100)
        crash_after_saving(a)
        client = resume(a.start())
        client.expect(p.PUBREL, first.number)
        found = client.messages(99, ack=False)
        equal((found[0].number, found[0].dup), (second.number, True))
        equal(numbers(found), list(range(1, 100)))


def a_crashed_agent_fetches_what_its_sessions_have_missed():
    with Network() as network:
        a, b = network.fleet(2, DURABLE)
        a.connect("device", **PERSISTENT).subscribe("data").disconnect()
        crash_after_saving(a)
        publish_numbers(b, 0, 500)
        publish_numbers(b.stop().start(), 500, 1000)
        equal(numbers(resume(a.start()).drain(b.connect())), list(range(1000)))


def a_stopping_agent_without_a_disk_hands_its_sessions_over():
    with Network() as network:
        a, b = network.fleet(2, ANONYMOUS)
        a.connect("device", **PERSISTENT).subscribe("data").disconnect()
        publish_numbers(a, 0, 1000)
        a.stop()
        equal(numbers(resume(b).drain()), list(range(1000)))


def wait_for_replica(agent, at):
    """Waits until another agent has saved what it knows of the sessions at `agent`."""
    file = Path(at.name, "state.mqtt.sessions")
    marker = unique()
    agent.connect(unique(), **PERSISTENT).subscribe(marker).disconnect()
    wait(lambda: file.exists() and marker.encode() in file.read_bytes())


def an_unreachable_session_is_rebuilt_and_gets_the_rest_after_the_heal():
    with Network() as network:
        a, b = network.fleet(2, DURABLE)
        a.connect("device", **PERSISTENT).subscribe("data").disconnect()
        publish_numbers(a, 0, 10)
        b.connect().drain(a.connect())
        wait_for_replica(a, b)
        a.cut()
        wait_for_fleet(b)
        publish_numbers(b, 10, 20)
        client = resume(b)
        equal(numbers(client.messages(20)), list(range(20)))
        publish_numbers(a, 20, 30)
        publish_numbers(b, 30, 40)
        a.heal()
        equal(sorted(numbers(client.messages(20) + client.drain())), list(range(20, 40)))


def a_shared_subscription_moves_and_restarts_with_its_session():
    with Network() as network:
        a, b = network.fleet(2, DURABLE)
        a.connect("device", **PERSISTENT).subscribe("$share/g/data").disconnect()
        publish_numbers(a, 0, 300)
        client = resume(b)
        equal(sorted(numbers(client.messages(300))), list(range(300)))
        client.disconnect()
        a.stop()
        publish_numbers(b, 300, 600)
        equal(sorted(numbers(resume(b.stop().start()).messages(300))), list(range(300, 600)))


def a_stopping_agent_leaves_its_shared_backlog_with_an_absent_member():
    with Network() as network:
        a, _ = network.fleet(2, DURABLE)
        a.connect("device", **PERSISTENT).subscribe("$share/g/data").disconnect()
        publish_numbers(a, 0, 300)
        equal(sorted(numbers(resume(a.stop().start()).messages(300))), list(range(300)))


def a_shared_backlog_outlasts_a_stop_of_all_agents_at_once():
    with Network() as network:
        a, b, _ = agents = network.fleet(3, DURABLE)
        b.connect("device", **PERSISTENT).subscribe("$share/g/data").disconnect()
        publish_numbers(a, 0, 3000)
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda it: it.stop(), agents))
            list(pool.map(lambda it: it.start(), agents))
        receive_shared(resume(b), 3000)


def a_shared_backlog_outlasts_a_crash_right_after_its_pubacks():
    with Network() as network:
        a, b = network.fleet(2, DURABLE)
        b.connect("device", **PERSISTENT).subscribe("$share/g/data").disconnect()
        publish_numbers(a, 0, 3000)
        a.kill()
        a.start()
        receive_shared(resume(b), 3000)


def a_stopping_agent_saves_the_shared_messages_that_a_dead_member_had_accepted():
    with Network() as network:
        a, b = network.fleet(2, DURABLE)
        b.connect("device", **PERSISTENT).subscribe("$share/g/data").disconnect()
        publish_numbers(a, 0, 300)
        crash_after_saving(b)
        a.stop().start()
        receive_shared(resume(b.start()), 300)


def receive_shared(client, count):
    """Receives the numbers below `count`, some of which may repeat."""
    missing = set(range(count))
    while missing:
        missing -= set(numbers(client.messages(1)))


def an_unused_session_returns_to_its_restarted_agent():
    with Network() as network:
        a, b = network.add().start(DURABLE), network.add().start(ANONYMOUS)
        wait_for_fleet(a, b)
        a.connect("device", **PERSISTENT).subscribe("data").disconnect()
        publish_numbers(a, 0, 100)
        a.stop().start()
        wait(lambda: "device" in b.get("/v1/mqtt/clients"), False)
        b.kill()
        equal(numbers(resume(a).drain()), list(range(100)))


def an_unseen_restart_without_a_disk_is_a_gap():
    with Network() as network:
        a, b = network.fleet(2, f"{ANONYMOUS} --in-memory")
        notices = a.connect().subscribe("$SYS/broker/gaps")
        b.cut()
        publish_numbers(b, 0, 10)
        b.kill()
        b.heal()
        b.start()
        assert '"messages":null' in notices.message().text


class Device:
    """A persistent client that publishes and receives, and drops its connection at random."""

    def __init__(self, balancer, number, count):
        self.balancer, self.name, self.chance = balancer, f"d{number}", random.Random(number)
        self.qos, self.version = 1 + number % 2, (p.V3, p.V5)[number // 2 % 2]
        self.neighbour = f"d{(number + 2) % count}"
        # The packets that it has to repeat at the next connect, by packet id.
        self.open, self.sent = {}, 0
        self.unreleased, self.received, self.notices = set(), [], 0
        client = balancer.connect(self.name, self.version, **PERSISTENT)
        client.subscribe(self.name, options=self.qos).subscribe(GAPS, options=1).disconnect()

    def run(self, is_quiet, is_done):
        while not is_done.is_set():
            client = Client(self.balancer.dial(), self.version)
            with suppress(TimeoutError):
                self.visit(client, is_quiet)
            with suppress(OSError):
                client.socket.shutdown(socket.SHUT_RDWR)
            client.close()
            is_done.wait(self.chance.uniform(0, 4))

    def visit(self, client, is_quiet):
        client.send(p.connect(self.version, self.name, login=self.balancer.login, **PERSISTENT))
        if not (connack := client.read()) or connack.code:
            return
        assert connack.present, f"{self.name} has lost its session"
        client.send(b"".join(self.open.values()))
        for _ in range(0 if is_quiet.is_set() else 3):
            self.sent += 1
            message = (self.version, self.neighbour, str(self.sent), self.qos)
            client.send(p.publish(*message, number=self.sent))
            self.open[self.sent] = p.publish(*message, number=self.sent, dup=True)
        client.socket.settimeout(self.chance.uniform(0.1, 3))
        while (is_quiet.is_set() or self.chance.random() > 0.05) and (packet := client.read()):
            client.send(self.answer(packet))

    def answer(self, packet):
        number = packet.number
        if packet.kind == p.PUBLISH:
            if packet.topic == GAPS:
                self.notices += 1
            elif packet.qos < 2 or number not in self.unreleased:
                self.received.append(int(packet.text))
            self.unreleased |= {number} if packet.qos == 2 else set()
            return p.ack(p.PUBREC if packet.qos == 2 else p.PUBACK, number)
        if packet.kind == p.PUBREL:
            self.unreleased.discard(number)
            return p.ack(p.PUBCOMP, number)
        if packet.kind == p.PUBREC:
            self.open[number] = p.ack(p.PUBREL, number)
            return self.open[number]
        self.open.pop(number, None)
        return b""


def run_devices_through(disturb, is_settled):
    """Runs 200 devices behind a balancer while `disturb` acts on their three agents."""
    count, is_quiet, is_done = 200, threading.Event(), threading.Event()
    with Network() as network, ThreadPoolExecutor(count) as pool:
        agents = network.fleet(3, f"{accounts.AGENT} --data-dir {{name}}", accounts.ADMIN)
        balancer = network.add(Balancer, accounts.ADMIN).start(agents)
        devices = [Device(balancer, number, count) for number in range(count)]
        runs = [pool.submit(it.run, is_quiet, is_done) for it in devices]

        def running():
            for run in runs:
                assert not run.done(), run.exception()
            return devices

        def wait_for_traffic():
            """Waits for as many messages as one visit of each device sends."""
            goal = sum(it.sent for it in devices) + 3 * count
            wait(lambda: sum(it.sent for it in running()) >= goal)

        def unsettled():
            pairs = zip(running(), devices[2:] + devices[:2])
            return [it.name for source, it in pairs if source.open or not is_settled(source, it)]

        try:
            survivors = disturb(agents, balancer, wait_for_traffic)
            wait_for_traffic()
            is_quiet.set()
            wait(unsettled, [])
        finally:
            is_done.set()
        pool.shutdown()
        firsts = {it.name: list(dict.fromkeys(it.received)) for it in devices}
        equal({name: it for name, it in firsts.items() if it != sorted(it)}, {})
        sent, received = sum(it.sent for it in devices), sum(map(len, firsts.values()))
        print(f"{received} of {sent} messages\n", end="")
        return devices, [agent.metric("mqtt_gaps_total") for agent in survivors]


def has_all(source, device):
    return len(set(device.received)) == source.sent


def has_all_or_a_notice(source, device):
    return has_all(source, device) or device.notices > 0


def a_rolling_restart_behind_a_balancer_loses_nothing():
    def restart(agents, _, wait_for_traffic):
        for agent in agents:
            wait_for_traffic()
            agent.stop()
            # The length of the outage.
            time.sleep(2)
            agent.start()
        return agents

    devices, gaps = run_devices_through(restart, has_all)
    equal([it.name for it in devices[1::2] if len(set(it.received)) < len(it.received)], [])
    equal(gaps, [0] * 3)


def a_dead_agent_behind_a_balancer_loses_nothing_without_a_notice():
    def kill(agents, _, wait_for_traffic):
        wait_for_traffic()
        agents[0].kill()
        wait(lambda: [it.agents_heard() for it in agents[1:]], [2, 2])
        return agents[1:]

    run_devices_through(kill, has_all_or_a_notice)


def a_partition_behind_a_balancer_loses_nothing_without_a_notice():
    def partition(agents, balancer, wait_for_traffic):
        wait_for_traffic()
        agents[0].cut()
        # The length of the outage.
        time.sleep(20)
        # A subscriber that changes sides before the agents have met again may get old messages.
        agents[0].ip(f"route add blackhole {balancer.address}")
        agents[0].heal()
        wait(lambda: [it.agents_heard() for it in agents], [3] * 3)
        agents[0].ip(f"route del blackhole {balancer.address}")
        return agents

    run_devices_through(partition, has_all_or_a_notice)


if __name__ == "__main__":
    SCENARIOS = scenarios_in(__name__)
    ARGUMENTS = isolate(__doc__, SCENARIOS)
    accounts.write()
    run_all(SCENARIOS, ARGUMENTS, workers=len(SCENARIOS))
