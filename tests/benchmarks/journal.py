"""Measures a journal beside a stream of NATS JetStream, each on three servers with files.

    python3 tests/benchmarks/journal.py target/release/spinglass FOLDER

It needs root and `nats-server`. FOLDER must lie on the disk that is to be measured. Each server has
a network namespace, on a switch with an MTU of 1,500. Both publishers connect to the leader, and only
write prepared bytes and count the answers, so that no client library limits either system.
"""

import json
import shutil
import socket
import struct
import subprocess
import sys
import time
import uuid
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any, Protocol

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "testbed"))
from fixtures import Agent, Namespace, connect, run
from waiting import HANG_LIMIT, wait

SECONDS = 8.0
REPLAY_MESSAGES = 1 << 20
KB = 1024
ADDRESSES = [f"10.9.0.{number}" for number in (1, 2, 3)]


class Publisher(Protocol):
    def send(self, count: int) -> None: ...

    def receipts(self) -> int:
        """Waits for receipts, and returns their number."""


def publish(publisher: Publisher, window: int, is_done: Callable[[int, float], bool]) -> float:
    """Keeps `window` messages in flight. Returns the receipts per second."""
    began, done, in_flight = time.monotonic(), 0, 0
    while not is_done(done + in_flight, time.monotonic() - began):
        publisher.send(window - in_flight)
        count = publisher.receipts()
        done, in_flight = done + count, window - count
    while in_flight:
        count = publisher.receipts()
        done, in_flight = done + count, in_flight - count
    return done / (time.monotonic() - began)


def for_a_while(_: int, seconds: float) -> bool:
    return seconds > SECONDS


def for_a_replay(count: int, _: float) -> bool:
    return count >= REPLAY_MESSAGES


class JournalPublisher:
    def __init__(self, agent: Agent, level: str, size: int) -> None:
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(HANG_LIMIT)
        self.socket.connect(str(agent.socket))
        request = {"request": "journal", "journal": "publish", "publication": {"topic": level}}
        self.socket.sendall(json.dumps(request).encode() + b"\n")
        self.answers = self.socket.makefile("rb")
        assert "opened" in json.loads(self.answers.readline())["journal"]
        self.message = struct.pack(">BI", 0, size) + b"x" * size

    def send(self, count: int) -> None:
        self.socket.sendall(self.message * count)

    def receipts(self) -> int:
        return int(json.loads(self.answers.readline())["journal"]["receipts"]["count"])


class Spinglass:
    def __init__(self, program: Path, folder: Path, machines: list[Namespace]) -> None:
        key, self.agents = folder / "group.key", []
        run("", program, "keygen", "--group", key)
        for number, machine in enumerate(machines):
            options = f"--name {number} --bind {ADDRESSES[number]} --seeds {','.join(ADDRESSES)}"
            files: list[str | Path] = ["--group-key", key, "--data-dir", folder / f"agent{number}"]
            path = folder / f"{number}.sock"
            self.agents.append(Agent(machine, program, path, [*options.split(), *files]))
        wait(lambda: len(json.loads(self.agents[0].run("members --json"))) >= len(machines) - 1)

    def create(self, level: str) -> int:
        """Creates a journal, and returns its leader's number."""
        holders = json.loads(self.agents[0].run(f"journal set {level} --json"))["holders"]
        assert len(holders) == len(self.agents), holders
        return next(int(holder["name"]) for holder in holders if holder["state"] == "leader")

    def publisher(self, level: str, size: int) -> Publisher:
        return JournalPublisher(self.agents[self.create(level)], level, size)

    def delete(self, level: str) -> None:
        self.agents[0].run(f"journal delete {level} --yes")

    def replay(self, level: str) -> float:
        reader = self.agents[self.create(level) - 1]
        command = reader.command(f"recv --from 1 --count {REPLAY_MESSAGES} {level}")
        began = time.monotonic()
        subprocess.run(command, stdout=subprocess.DEVNULL, check=True, timeout=HANG_LIMIT)
        return REPLAY_MESSAGES / (time.monotonic() - began)

    def with_readers(self, count: int) -> float:
        level = f"read{count}"
        publisher = self.publisher(level, KB)
        with ExitStack() as stack:
            for number in range(count):
                agent = self.agents[number % len(self.agents)]
                command = agent.command(f"recv --durable reader{number} {level}")
                reader = stack.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL))
                stack.callback(reader.kill)
            rate = publish(publisher, 1000, for_a_while)
        self.delete(level)
        return rate

    def failover(self) -> float:
        """Returns the seconds from the leader's death to the next receipt."""
        leader = self.create("failover")
        publisher = JournalPublisher(self.agents[leader - 1], "failover", KB)
        publish(publisher, 1, lambda count, _: count >= 1000)
        self.agents[leader].process.kill()
        self.agents[leader].process.wait()
        return 1 / publish(publisher, 1, lambda count, _: count >= 1)


class NatsClient:
    def __init__(self, machine: Namespace, address: str) -> None:
        with machine.inside():
            self.socket = socket.create_connection((address, 4222), HANG_LIMIT)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.answers = self.socket.makefile("rb", buffering=1 << 20)
        self.answers.readline()
        self.inbox = b"inbox" + uuid.uuid4().hex[:8].encode()
        self.socket.sendall(b'CONNECT {"verbose":false}\r\nSUB %s 1\r\n' % self.inbox)
        self.message, self.rest = b"", b""

    def encode(self, subject: str, body: bytes) -> bytes:
        """Returns a publication whose answers come to this client alone."""
        return b"PUB %s %s %d\r\n%s\r\n" % (subject.encode(), self.inbox, len(body), body)

    def request(self, subject: str, body: object) -> Any:
        """Returns the answer, or an error if none comes within a second."""
        self.socket.sendall(self.encode(subject, json.dumps(body).encode()))
        while not self.answers.readline().startswith(b"MSG"):
            self.socket.sendall(b"PONG\r\n")
        return json.loads(self.answers.readline())

    def send(self, count: int) -> None:
        self.socket.sendall(self.message * count)

    def count(self, mark: bytes) -> int:
        """Waits for bytes, and counts a mark in them."""
        data = self.rest + self.socket.recv(1 << 20)
        assert len(data) > len(self.rest), "the server has closed the connection"
        # Too short for a whole mark, so that none is counted twice.
        self.rest = data[1 - len(mark) :]
        if data.endswith(b"PING\r\n"):
            self.socket.sendall(b"PONG\r\n")
        return data.count(mark)

    def receipts(self) -> int:
        return self.count(b'"seq":')


class JetStream:
    def __init__(self, folder: Path, machines: list[Namespace], retention: str = "limits") -> None:
        self.retention = retention
        self.machine, routes = machines[0], ",".join(f"nats://{it}:6222" for it in ADDRESSES)
        for number, machine in enumerate(machines):
            log = folder / f"nats{number}.log"
            options = f"-js -n {number} --cluster_name c --cluster nats://{ADDRESSES[number]}:6222"
            store = folder / f"nats{number}"
            machine.spawn(["nats-server", *options.split(), "--routes", routes, "-sd", store], log)
        wait(
            lambda: any("new metadata leader" in it.read_text() for it in folder.glob("nats*.log"))
        )

    def api(self, subject: str, body: object) -> Any:
        return NatsClient(self.machine, ADDRESSES[0]).request(f"$JS.API.{subject}", body)

    def create(self, name: str) -> int:
        stream = {"name": name, "subjects": [name], "storage": "file", "num_replicas": 3}
        stream["retention"] = self.retention
        wait(lambda: "error" not in self.api(f"STREAM.CREATE.{name}", stream))
        return int(wait(lambda: self.api(f"STREAM.INFO.{name}", {})["cluster"].get("leader")))

    def publisher(self, name: str, size: int) -> Publisher:
        client = NatsClient(self.machine, ADDRESSES[self.create(name)])
        client.message = client.encode(name, b"x" * size)
        return client

    def delete(self, name: str) -> None:
        self.api(f"STREAM.DELETE.{name}", None)

    def replay(self, name: str) -> float:
        """Reads by a pull consumer without acknowledgements, with two batches under way."""
        config = {"durable_name": "r", "ack_policy": "none", "num_replicas": 1, "mem_storage": True}
        consumer = self.api(
            f"CONSUMER.DURABLE.CREATE.{name}.r", {"stream_name": name, "config": config}
        )
        assert "error" not in consumer, consumer
        client, batch = NatsClient(self.machine, ADDRESSES[0]), 4096
        pull = client.encode(f"$JS.API.CONSUMER.MSG.NEXT.{name}.r", b"%d" % batch)
        began, asked, read = time.monotonic(), 0, 0
        while read < REPLAY_MESSAGES:
            while asked - read <= batch:
                client.socket.sendall(pull)
                asked += batch
            read += client.count(b"$JS.ACK.")
        return read / (time.monotonic() - began)


def measure(system: Spinglass | JetStream) -> dict[str, float]:
    rates = {}
    for name, size, window in [("large", KB, 1000), ("small", 100, 1000), ("single", KB, 1)]:
        rates[name] = publish(system.publisher(name, size), window, for_a_while)
        system.delete(name)
    publish(system.publisher("replay", KB), 1000, for_a_replay)
    rates["replay"] = system.replay("replay")
    system.delete("replay")
    return rates


def network(stack: ExitStack) -> list[Namespace]:
    switch = stack.enter_context(Namespace())
    switch.add_switch("lan")
    machines = [stack.enter_context(Namespace()) for _ in ADDRESSES]
    for number, machine in enumerate(machines):
        connect(machine.interface("eth0", ADDRESSES[number]), switch.port(f"port{number}", "lan"))
    return machines


def main() -> None:
    program, folder = Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve() / "journal-benchmark"
    folder.mkdir()
    try:
        with ExitStack() as stack:
            spinglass = Spinglass(program, folder, network(stack))
            ours = measure(spinglass)
            ours["one_reader"] = spinglass.with_readers(1)
            ours["ten_readers"] = spinglass.with_readers(10)
            ours["failover_seconds"] = spinglass.failover()
        with ExitStack() as stack:
            theirs = measure(JetStream(folder, network(stack)))
    finally:
        shutil.rmtree(folder)
    version = run("nats-server --version").strip()
    print(json.dumps({"spinglass": ours, "jetstream": theirs, "version": version}, indent=2))


if __name__ == "__main__":
    main()
