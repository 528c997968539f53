"""Topics, requests, queue groups and journals. Each function takes a message's size in bytes."""

import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

from waiting import HANG_LIMIT

from journal import NatsClient, publish

from . import load
from .rig import HTTP_PORT, MOSQUITTO_PORT, MQTT_PORT, NATS_PORT, Rig

# A run has at most this many messages, and at most this many bytes.
MESSAGES, BYTES = 300_000, 200_000_000
# Readers take a moment to be known.
SETTLE_SECONDS = 1.5
MQTT_WINDOW = 20


def count_for(size: int) -> int:
    return min(MESSAGES, BYTES // size)


def send_lines(rig: Rig, words: str, size: int, count: int, readers: list[list[str]]) -> float:
    """Times `send` until the readers, on the other machines, have ended."""
    lines = rig.folder / "lines"
    lines.write_bytes((b"x" * size + b"\n") * count)
    with ExitStack() as stack, lines.open() as stdin:
        started = [rig.spawn(stack, number, it) for number, it in enumerate(readers, 1)]
        time.sleep(SETTLE_SECONDS)
        began = time.monotonic()
        command = rig.agents[0].command(f"send {words}")
        subprocess.run(command, stdin=stdin, check=True, timeout=HANG_LIMIT, capture_output=True)
        assert not any(reader.wait(HANG_LIMIT) for reader in started)
        return count / (time.monotonic() - began)


def send_to_two(rig: Rig, size: int) -> float:
    count = count_for(size)
    readers = [agent.command(f"recv lines{size} --count {count}") for agent in rig.agents[1:]]
    return send_lines(rig, f"lines{size}", size, count, readers)


def nats_to_two(rig: Rig, size: int) -> float:
    count, body = count_for(size), b"x" * size
    with ExitStack() as stack, ThreadPoolExecutor() as threads:
        sender, *readers = (stack.enter_context(rig.connect(it, NATS_PORT)) for it in range(3))
        for connection in sender, *readers:
            subscription = b"SUB lines 1\r\n" if connection in readers else b""
            connection.sendall(b'CONNECT {"verbose":false}\r\n%sPING\r\n' % subscription)
            load.read_until(connection, b"PONG\r\n")
        time.sleep(SETTLE_SECONDS)
        sent = b"PUB lines %d\r\n%s\r\n" % (size, body) * count
        expected = count * len(b"MSG lines 1 %d\r\n%s\r\n" % (size, body))
        began = time.monotonic()
        reading = [threads.submit(load.read_bytes, reader, expected) for reader in readers]
        sender.sendall(sent)
        for reader in reading:
            reader.result()
        return count / (time.monotonic() - began)


def with_reader(stack: ExitStack, rig: Rig, words: str) -> subprocess.Popen[bytes]:
    reader = rig.spawn(stack, 1, rig.agents[1].command(f"recv {words}"))
    time.sleep(SETTLE_SECONDS)
    return reader


def publish_by_http(rig: Rig, size: int) -> float:
    with ExitStack() as stack:
        with_reader(stack, rig, "posted")
        return load.http(rig, 0, "POST /v1/topics/posted", "x" * size)


def publish_by_sql(rig: Rig, size: int) -> float:
    with ExitStack() as stack:
        with_reader(stack, rig, "notified")
        return load.sql(rig, 0, f"NOTIFY notified, '{'x' * size}'")


def publish_by_web_socket(rig: Rig, size: int) -> float:
    count = count_for(size) // 3
    frames = (b"\x81\xfe" + size.to_bytes(2) + bytes(4) + b"x" * size) * count
    upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: a2V5\r\n"
    with ExitStack() as stack, rig.connect(0, HTTP_PORT) as connection:
        reader = with_reader(stack, rig, f"framed --count {count}")
        connection.sendall(load.http_head("GET", "/v1/topics/framed/ws", upgrade))
        load.read_until(connection, b"\r\n\r\n")
        began = time.monotonic()
        connection.sendall(frames)
        assert reader.wait(HANG_LIMIT) == 0
        return count / (time.monotonic() - began)


def mqtt(rig: Rig, size: int, port: int = MQTT_PORT) -> float:
    """One broker takes messages with QoS 1, and delivers them with QoS 0."""
    with rig.connect(0, port) as sender, rig.connect(0, port) as reader:
        for connection in sender, reader:
            connection.sendall(b"\x10\x0c\0\4MQTT\4\2\0\0\0\0")
            load.read_bytes(connection, 4)
        reader.sendall(b"\x82\x06\0\1\0\1m\0")
        load.read_bytes(reader, 5)
        length = size + 5
        head = bytes([0x32, length & 127 | 128, length >> 7]) + b"\0\1m"
        window = b"".join(head + (it + 1).to_bytes(2) + b"x" * size for it in range(MQTT_WINDOW))

        def step() -> None:
            sender.sendall(window)
            load.read_bytes(reader, len(window) - 2 * MQTT_WINDOW)
            load.read_bytes(sender, 4 * MQTT_WINDOW)

        return MQTT_WINDOW * load.in_loops([step])


def mosquitto(rig: Rig, size: int) -> float:
    return mqtt(rig, size, MOSQUITTO_PORT)


def request_by_http(rig: Rig, size: int) -> float:
    return load.http(rig, 0, "POST /v1/topics/echo/request", "x" * size)


def request_by_command(rig: Rig, size: int) -> float:
    with ExitStack() as stack:
        rig.spawn(stack, 1, [*rig.agents[1].command(f"serve cat{size}"), "--", "cat"])
        time.sleep(SETTLE_SECONDS)
        return load.in_loops([lambda: rig.agents[0].run(f"request cat{size} {'x' * size}")])


def jobs_by_command(rig: Rig, size: int) -> float:
    count = 2000
    worker = rig.agents[1].command(f"recv jobs{size} --queue workers --count {count}")
    return send_lines(rig, f"jobs{size}", size, count, [worker])


def journal_by_command(rig: Rig, size: int) -> float:
    rig.agents[0].run(f"journal set kept{size}")
    return send_lines(rig, f"kept{size} --ack quorum", size, count_for(size), [])


def ordered_by_command(rig: Rig, size: int) -> float:
    topic, count = f"trades{size}", count_for(size) // 4
    rig.agents[0].run(f"journal set {topic}")
    readers = [it.command(f"recv --ordered {topic} --count {count}") for it in rig.agents[1:]]
    return send_lines(rig, f"--ordered {topic}", size, count, readers)


def journal_by_http(rig: Rig, size: int) -> float:
    rig.agents[0].run("journal set receipts")
    return load.http(rig, 0, "POST /v1/topics/receipts?ack=quorum", "x" * size)


def jetstream(rig: Rig, size: int) -> float:
    client, name = NatsClient(rig.machines[0], "127.0.0.1"), f"kept{size}"
    settings = {"name": name, "subjects": [name], "num_replicas": 3, "storage": "file"}
    assert "error" not in client.request(f"$JS.API.STREAM.CREATE.{name}", settings)
    time.sleep(SETTLE_SECONDS)
    client.message = client.encode(name, b"x" * size)
    return publish(client, 1000, lambda _, seconds: seconds > load.SECONDS)
