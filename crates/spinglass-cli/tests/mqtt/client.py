"""A blocking MQTT client that does nothing unless it is asked to."""

import socket
import uuid
from collections import deque
from contextlib import suppress

import packets as p


def unique():
    return uuid.uuid4().hex[:12]


def texts(messages):
    return [message.text for message in messages]


class Client:
    def __init__(self, connection, version=p.V5):
        self.socket, self.version = connection, version
        self.stream = connection.makefile("rb")
        self.inbox = deque()
        self.number = 1000
        self.connack = None
        self.sentinel = None

    def send(self, data):
        """Sends bytes. If the server has closed the connection, the next read shows it."""
        with suppress(ConnectionError):
            self.socket.sendall(data)

    def read(self):
        """Returns the next packet, or `None` at the end of the connection."""
        try:
            first = p.take(self.stream, 1)
            body = p.exactly(self.stream, p.take(self.stream, "varint"))
        except (ConnectionError, EOFError):
            return None
        return p.decode(self.version, first, body)

    def expect(self, kind, number=0):
        """Returns the next packet that is no message. Messages go to the inbox."""
        while (packet := self.read()) and packet.kind == p.PUBLISH:
            self.inbox.append(packet)
        assert packet, f"the connection ended before a packet of type {kind:#x}"
        assert (packet.kind, packet.number) == (kind, number), f"not {kind:#x}, {number}: {packet}"
        return packet

    def connect(self, name=None, **options):
        self.send(p.connect(self.version, unique() if name is None else name, **options))
        self.connack = self.expect(p.CONNACK)
        assert self.connack.code == 0 and not self.inbox, self.connack
        return self

    def next_number(self):
        self.number = self.number % 65535 + 1
        return self.number

    def ping(self):
        self.send(p.frame(p.PINGREQ))
        self.expect(p.PINGRESP)

    def try_publish(self, topic, payload="", qos=1, **options):
        """Returns the first acknowledgement. QoS 0 has none, and waits for a ping instead."""
        number = self.next_number()
        self.send(p.publish(self.version, topic, payload, qos, number=number, **options))
        if qos == 0:
            return self.ping()
        answer = self.expect(p.PUBACK if qos == 1 else p.PUBREC, number)
        if qos == 2 and answer.code < 0x80:
            assert self.release(number).code == 0
        return answer

    def release(self, number):
        self.send(p.ack(p.PUBREL, number))
        return self.expect(p.PUBCOMP, number)

    def publish(self, *arguments, **options):
        answer = self.try_publish(*arguments, **options)
        assert not answer or answer.code < 0x80, answer

    def publish_all(self, messages, **options):
        """Publishes pairs of topic and payload with QoS 1, twenty at a time."""
        messages = list(messages)
        for start in range(0, len(messages), 20):
            batch = dict(enumerate(messages[start : start + 20], 1))
            data = (p.publish(self.version, *it, 1, number=n, **options) for n, it in batch.items())
            self.send(b"".join(data))
            for number in batch:
                answer = self.expect(p.PUBACK, number)
                assert answer.code < 0x80, answer

    def try_subscribe(self, filters, **values):
        self.send(p.subscribe(self.version, filters, self.next_number(), **values))
        return self.expect(p.SUBACK, self.number)

    def subscribe(self, *filters, options=1, **values):
        answer = self.try_subscribe(dict.fromkeys(filters, options), **values)
        assert answer.codes == [options & 3] * len(filters), answer
        return self

    def unsubscribe(self, *filters):
        self.send(p.unsubscribe(self.version, filters, self.next_number()))
        return self.expect(p.UNSUBACK, self.number)

    def message(self, ack=True):
        packet = self.inbox.popleft() if self.inbox else self.read()
        assert packet and packet.kind == p.PUBLISH, f"not a message: {packet}"
        if ack and packet.qos == 2:
            self.send(p.ack(p.PUBREC, packet.number))
            self.expect(p.PUBREL, packet.number)
            self.send(p.ack(p.PUBCOMP, packet.number))
        elif ack and packet.qos:
            self.send(p.ack(p.PUBACK, packet.number))
        return packet

    def messages(self, count, ack=True):
        return [self.message(ack) for _ in range(count)]

    def drain(self, publisher=None):
        """Returns all messages that precede a sentinel, which proves that there are no more."""
        if not self.sentinel:
            self.sentinel = f"sentinel/{unique()}"
            self.subscribe(self.sentinel)
        (publisher or self).publish(self.sentinel)
        found = []
        while (message := self.message()).topic != self.sentinel:
            if not message.topic.startswith("sentinel/"):
                found.append(message)
        return found

    def ended(self):
        """Waits until the server closes the connection. Returns its last packets."""
        found = list(iter(self.read, None))
        self.close()
        return found

    def expelled(self, *codes):
        """Waits for the end, which version 5 must announce with one of these codes."""
        found = [(packet.kind, packet.code) for packet in self.ended()]
        allowed = [[(p.DISCONNECT, code)] for code in codes] if self.version == p.V5 else [[]]
        assert found in allowed, f"{found} is not in {allowed}"

    def drop(self):
        """Ends the connection without DISCONNECT, and waits until the server has noticed."""
        with suppress(OSError):
            self.socket.shutdown(socket.SHUT_WR)
        self.ended()

    def disconnect(self, body=b""):
        self.send(p.frame(p.DISCONNECT, body))
        self.drop()

    def close(self):
        self.stream.close()
        self.socket.close()
