"""The load generator. All packets have one size, so it handles them in bulk, by slices."""

import select
import time
from dataclasses import dataclass
from functools import cache

import packets as p
from client import unique

PAYLOAD = 64
# Each run replaces this topic by its own, of the same length.
PLACEHOLDER = f"load/{unique()}"
# The number of distinct packets, which carry their index in the last two bytes.
CYCLE = 60_000
# The publisher is at most this far ahead of the subscriber, so that no queue has to overflow.
# With QoS 1 it is a tenth of it, since a slow broker would take long to deliver the rest.
LEAD = 20_000
# After this many seconds of silence, outstanding messages count as lost.
SILENCE = 2


@dataclass(order=True)
class Result:
    rate: float
    lost: int
    is_exact: bool
    generator_cpu: float


class Receiver:
    """Counts and acknowledges messages of MQTT 3.1.1 with `PAYLOAD` bytes and a known size."""

    def __init__(self, client, size, qos):
        self.socket, self.size, self.qos = client.socket, size, qos
        self.rest, self.count = b"", 0
        self.high, self.low = bytearray(), bytearray()

    def receive(self):
        chunk = self.socket.recv(1 << 16)
        assert chunk, "the broker closed the subscriber's connection"
        data, size = self.rest + chunk, self.size
        count = len(data) // size
        end = count * size
        assert data[1:end:size].count(size - 2) == count, "a packet has an unexpected size"
        self.rest, self.count = data[end:], self.count + count
        self.high += data[size - 2 : end : size]
        self.low += data[size - 1 : end : size]
        if self.qos and count:
            acks = bytearray(b"\x40\x02\0\0" * count)
            acks[2::4] = data[size - PAYLOAD - 2 : end : size]
            acks[3::4] = data[size - PAYLOAD - 1 : end : size]
            self.socket.sendall(acks)


def payload(index):
    return index.to_bytes(PAYLOAD, "big")


@cache
def encoded(qos):
    packets = (p.publish(p.V3, PLACEHOLDER, payload(n), qos, number=n + 1) for n in range(CYCLE))
    return b"".join(packets)


def stream(source, sink, window, seconds, **session):
    """Publishes for some time: with QoS 1 and this many unacknowledged, or with QoS 0 for 0."""
    qos, topic = min(window, 1), f"load/{unique()}"
    data = encoded(qos).replace(PLACEHOLDER.encode(), topic.encode())
    view, size = memoryview(data), len(data) // CYCLE
    publisher = source.connect(version=p.V3)
    subscriber = sink.connect(version=p.V3, **session).subscribe(topic, options=qos)
    subscriber.drain(publisher)
    receiver, out = Receiver(subscriber, size, qos), publisher.socket
    # With a timeout, Python polls before each call.
    out.setblocking(False)
    subscriber.socket.setblocking(True)
    poller = select.poll()
    for connection in (out, subscriber.socket):
        poller.register(connection, select.POLLIN)
    written = ack_bytes = 0
    cpu = time.process_time()
    start = last = time.monotonic()
    while (now := time.monotonic()) < last + SILENCE:
        allowed = receiver.count + LEAD
        if qos:
            allowed = min(receiver.count + LEAD // 10, ack_bytes // 4 + window)
        if now > start + seconds:
            allowed = -(-written // size)
            if receiver.count >= allowed:
                break
        if room := allowed * size - written:
            offset = written % len(data)
            try:
                written += out.send(view[offset : offset + room])
            except BlockingIOError:
                pass
            poller.modify(out, select.POLLIN | select.POLLOUT * (written < allowed * size))
        for descriptor, event in poller.poll(100):
            if descriptor != out.fileno():
                receiver.receive()
                last = time.monotonic()
            elif event != select.POLLOUT:
                acks = out.recv(4096)
                assert acks, "the broker closed the publisher's connection"
                ack_bytes += len(acks)
    busy = (time.process_time() - cpu) / (now - start)
    publisher.close()
    subscriber.close()
    sent = written // size
    expected = [(data[size - back :: size] * (sent // CYCLE + 1))[:sent] for back in (2, 1)]
    is_exact = [receiver.high, receiver.low] == expected
    rate = receiver.count / max(last - start, seconds)
    return Result(rate, sent - receiver.count, is_exact, busy)
