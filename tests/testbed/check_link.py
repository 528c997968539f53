"""Checks that a link of `fixtures.py` gets its delay, rate and loss. A test in Rust runs this."""

import socket
import time
from contextlib import suppress

from fixtures import Namespace, Shape, connect
from waiting import wait

COUNT, BYTES = 100, 500


def transfer(shape: Shape) -> tuple[int, float]:
    """Sends a burst, and then markers until one arrives. Returns the arrivals and the seconds."""
    with Namespace() as near, Namespace() as far:
        connect(near.interface("wan0", "192.0.2.1"), far.interface("wan0", "192.0.2.2"), shape)
        # ARP would add its own delay and loss.
        far.ip("link set wan0 address 02:00:00:00:00:02")
        near.ip("neighbour add 192.0.2.2 lladdr 02:00:00:00:00:02 dev wan0")
        with near.inside():
            sender = socket.socket(type=socket.SOCK_DGRAM)
        with far.inside():
            receiver = socket.socket(type=socket.SOCK_DGRAM)
        receiver.bind(("192.0.2.2", 9))
        receiver.setblocking(False)
        sender.connect(("192.0.2.2", 9))
        start, sizes = time.monotonic(), []
        for _ in range(COUNT):
            sender.send(bytes(BYTES))

        def has_marker() -> bool:
            sender.send(b"end")
            with suppress(BlockingIOError):
                while size := len(receiver.recv(BYTES)):
                    sizes.append(size)
            return len(b"end") in sizes

        wait(has_marker)
        return sizes.count(BYTES), time.monotonic() - start


if __name__ == "__main__":
    for slow in Shape(delay=1), Shape(rate=8 * COUNT * BYTES, queue=60):
        received, seconds = transfer(slow)
        assert received == COUNT and seconds >= 1, (slow, received, seconds)
    received, _ = transfer(Shape(loss=0.5))
    assert 25 < received < 75, received
