"""MQTT in WebSocket frames."""

import base64
import http.client
import os
from contextlib import suppress

import packets as p
from runner import equal

from .case import checks

TEXT, BINARY, CLOSE = 0x81, 0x82, 0x88


class WebSocket:
    def __init__(self, broker):
        self.socket = broker.dial(broker.ports["ws"])
        self.stream = self.socket.makefile("rb")
        key = base64.b64encode(os.urandom(16)).decode()
        self.socket.sendall(
            "GET /mqtt HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            f"Sec-WebSocket-Key: {key}\r\nSec-WebSocket-Version: 13\r\n"
            "Sec-WebSocket-Protocol: chat, mqtt\r\n\r\n".encode()
        )
        equal(self.stream.readline().split()[1], b"101")
        self.headers = http.client.parse_headers(self.stream)

    def send(self, kind, data):
        assert len(data) < 126
        mask = os.urandom(4)
        masked = bytes(byte ^ mask[index % 4] for index, byte in enumerate(data))
        self.socket.sendall(bytes([kind, 0x80 | len(data)]) + mask + masked)

    def read(self):
        """The payload of the next frame, or `None` at the end."""
        with suppress(EOFError, ConnectionError):
            kind, size = p.exactly(self.stream, 2)
            if kind != CLOSE:
                equal(kind, BINARY)
                return p.exactly(self.stream, p.take(self.stream, 2) if size == 126 else size)
        return None


@checks("6.0.0-1,2,4", "6.0.0-1,2,4")
def packets_need_not_align_with_frames(t):
    link = WebSocket(t.near)
    equal(link.headers["Sec-WebSocket-Protocol"], "mqtt")
    data = t.hello() + p.frame(p.PINGREQ) * 3
    for part in (data[:1], data[1:9], data[9:-1], data[-1:]):
        link.send(BINARY, part)
    answers = b""
    while not answers.endswith(p.frame(p.PINGRESP) * 3):
        answers += link.read()
    first, size = answers[:2]
    equal((first, p.decode(t.version, first, answers[2 : 2 + size]).code), (p.CONNACK, 0))


@checks("6.0.0-1", "6.0.0-1")
def text_frame_ends_the_connection(t):
    watcher, link = t.watcher(), WebSocket(t.near)
    link.send(BINARY, t.hello(will=p.Will(t.topic)))
    assert link.read()
    # This packet is valid UTF-8, so only the type of its frame is wrong.
    link.send(TEXT, p.publish(t.version, t.topic, "text"))
    equal(watcher.message().text, "offline")
    list(iter(link.read, None))
