"""Runs the same scenarios against mosquitto, agents and their balancer, with three libraries."""

import hashlib
import re
import threading
from functools import partial
from itertools import permutations, product

import accounts
from client import unique
from comparisons import DIFFERENCES, SCENARIOS
from libraries import Connection, MosquittoClients, MqttJs, Paho, Plan
from packets import V5, VERSIONS
from runner import MANUAL, equal, isolate, run_all
from testbed import Balancer, Host, Mosquitto, Network


class Barrier:
    """Waits until all agents have each other's messages, which have no order among themselves."""

    def __init__(self, agents):
        self.clients, self.lock = [agent.connect() for agent in agents], threading.Lock()

    def __call__(self):
        with self.lock:
            for subscriber, publisher in permutations(self.clients, 2):
                subscriber.drain(publisher)


class Stage:
    """Subscribers connect to `near`, publishers to `far`. In topics, `~` is a unique level."""

    def __init__(self, library, version, transport, near, far, barrier=lambda: None):
        self.library, self.version, self.transport = library, version, transport
        self.near, self.far, self.barrier = near, far, barrier
        self.root, self.connections = unique(), []

    def run(self, function):
        try:
            return function(self)
        finally:
            for connection in self.connections:
                connection.end("drop")

    def connect(self, at, version=None, **options):
        self.barrier()
        port = at.ports[self.transport]
        plan = Plan(at.address, port, self.transport, version or self.version, **options)
        self.connections.append(Connection(self.library, plan))
        return self.connections[-1]

    def subscribe(self, *filters, at=None, **options):
        filters = [text.replace("~", self.root) for text in filters]
        connection = self.connect(at or self.near, filters=filters, **options)
        assert isinstance(connection.answer, list), connection.answer
        return connection

    def visit(self, *filters, **options):
        """Subscribes, and disconnects in good order."""
        self.subscribe(*filters, is_brief=True, **options).end()

    def publish(self, topic, payload=b"x", **options):
        topic = topic.replace("~", self.root)
        connection = self.connect(self.far, topic=topic, payload=payload.hex(), **options)
        connection.end()
        return connection.answer

    def message(self, connection):
        topic, payload, qos, retain, extras = connection.next("message")
        data = bytes.fromhex(payload)
        text = data.decode() if len(data) < 20 else hashlib.sha256(data).hexdigest()[:16]
        topic = topic.replace(self.root, "~")
        return f"{topic}={text} q{qos}{' retained' * retain} {extras}".strip()

    def drain(self, connection, sentinel="~/end"):
        """Returns all messages that precede a sentinel."""
        token = unique()
        self.publish(sentinel, token.encode())
        found = iter(lambda: self.message(connection), f"{sentinel}={token} q1")
        return [message for message in found if not message.startswith(f"{sentinel}=")]


def compare(function, library, version, transport, targets, show):
    results = tuple(Stage(library, version, transport, *it).run(function) for it in targets)
    if show:
        print(f"{function.__name__}, {VERSIONS[version]}: {results}\n", end="")
    equal(results[:2], DIFFERENCES.get((function.__name__, version), (results[0], results[0])))
    equal(results[2], results[1])


def large_payload(stage):
    subscriber, payload = stage.subscribe("~"), bytes(range(256)) * 4096
    stage.publish("~", payload)
    assert subscriber.next("message")[1] == payload.hex()


def the_manual_lists_the_differences():
    listed = re.findall(r"(?m)\| `(\w+)` \|$", (MANUAL / "mqtt-differences.md").read_text())
    equal(sorted(listed), sorted({name for name, _ in DIFFERENCES}))


def main():
    cases = ["manual", "large_payload", *(function.__name__ for function, *_ in SCENARIOS)]
    arguments = isolate(__doc__, cases, show="print the results of mosquitto and of the agents")
    accounts.write()
    with Network() as network:
        agents = network.fleet(3, accounts.AGENT, accounts.ADMIN)
        mosquitto = network.add(Mosquitto).start(accounts.MOSQUITTO)
        balancer = network.add(Balancer).start(agents)
        targets = [(mosquitto, mosquitto), agents[:2], (balancer, balancer, Barrier(agents))]
        host = network.add(Host)
        libraries = [kind(host) for kind in (MosquittoClients, Paho, MqttJs)]
        scenarios = {"manual": the_manual_lists_the_differences}
        for function, versions, transports, without in SCENARIOS:
            for library, version, transport in product(libraries, versions, transports):
                lacks_transport = isinstance(library, MosquittoClients) and "ws" in transport
                if library.name != without and not lacks_transport:
                    name = f"{function.__name__}, {library.name}, {VERSIONS[version]}, {transport}"
                    scenarios[name] = partial(
                        compare, function, library, version, transport, targets, arguments.show
                    )
        for transport in agents[0].ports:
            stage = Stage(libraries[-1], V5, transport, *agents[:2])
            scenarios[f"large_payload, agents only, {transport}"] = partial(stage.run, large_payload)
        run_all(scenarios, arguments, workers=8)


if __name__ == "__main__":
    main()
