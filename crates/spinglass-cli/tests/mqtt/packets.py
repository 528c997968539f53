"""Encodes any packet that a client may send, and strictly decodes those of a server."""

import io
from dataclasses import dataclass, field

V3, V5 = 4, 5
VERSIONS = {V3: "3.1.1", V5: "5"}
# The first byte of each packet, with its fixed flags.
CONNECT, CONNACK, PUBLISH, PUBACK, PUBREC, PUBREL = 0x10, 0x20, 0x30, 0x40, 0x50, 0x62
PUBCOMP, SUBSCRIBE, SUBACK, UNSUBSCRIBE, UNSUBACK = 0x70, 0x82, 0x90, 0xA2, 0xB0
PINGREQ, PINGRESP, DISCONNECT, AUTH = 0xC0, 0xD0, 0xE0, 0xF0
# Subscription options, beside the QoS.
NO_LOCAL, KEEP_RETAIN, RETAINED_IF_NEW, NO_RETAINED = 0x04, 0x08, 0x10, 0x20
# The identifier of each property, and its type or its width in bytes.
PROPERTIES = {
    "format": (1, 1),
    "expiry": (2, 4),
    "content_type": (3, "text"),
    "response_topic": (8, "text"),
    "correlation": (9, "bytes"),
    "subscription_ids": (11, "varint"),
    "session_expiry": (17, 4),
    "assigned_id": (18, "text"),
    "server_keep_alive": (19, 2),
    "auth_method": (21, "text"),
    "problem_info": (23, 1),
    "will_delay": (24, 4),
    "ask_response_info": (25, 1),
    "response_info": (26, "text"),
    "reason": (31, "text"),
    "receive_max": (33, 2),
    "alias_max": (34, 2),
    "alias": (35, 2),
    "qos_max": (36, 1),
    "has_retain": (37, 1),
    "pairs": (38, "pair"),
    "packet_max": (39, 4),
    "has_wildcards": (40, 1),
    "has_subscription_ids": (41, 1),
    "has_shared": (42, 1),
}
BY_IDENTIFIER = {identifier: (name, kind) for name, (identifier, kind) in PROPERTIES.items()}
# The codes that a server may send, in hexadecimal.
CODES = {
    V3: {CONNACK: "00 01 02 03 04 05", SUBACK: "00 01 02 80"},
    V5: {
        CONNACK: "00 80 81 82 83 84 85 86 87 88 89 8a 8c 90 95 97 99 9a 9b 9c 9d 9f",
        PUBACK: "00 10 80 83 87 90 91 97 99",
        PUBREC: "00 10 80 83 87 90 91 97 99",
        PUBREL: "00 92",
        PUBCOMP: "00 92",
        SUBACK: "00 01 02 80 83 87 8f 91 97 9e a1 a2",
        UNSUBACK: "00 11 80 83 87 8f 91",
        DISCONNECT: "00 80 81 82 83 87 89 8b 8c 8d 8e 8f 90 93 94 95 96 97 98 99 9a 9b 9c 9d 9e 9f"
        " a0 a1 a2",
    },
}


def varint(value):
    return bytes([value]) if value < 128 else bytes([value % 128 + 128]) + varint(value // 128)


def short(value):
    return value.to_bytes(2, "big")


def raw(value):
    return value.encode() if isinstance(value, str) else value


def string(value):
    return short(len(raw(value))) + raw(value)


def frame(first, body=b""):
    return bytes([first]) + varint(len(body)) + body


def properties(version, values):
    """Encodes properties. A list repeats one. Version 3.1.1 has none."""
    if version != V5:
        return b""
    encoders = {"text": string, "bytes": string, "varint": varint}
    encoders["pair"] = lambda pair: string(pair[0]) + string(pair[1])
    body = b""
    for name, value in values.items():
        identifier, kind = PROPERTIES[name]
        for item in value if isinstance(value, list) else [value]:
            body += bytes([identifier])
            body += encoders[kind](item) if kind in encoders else item.to_bytes(kind, "big")
    return varint(len(body)) + body


class Will:
    def __init__(self, topic, payload="offline", qos=1, retain=False, **values):
        self.flags = 4 | qos << 3 | retain << 5
        self.body = string(topic) + string(payload)
        self.values = values


def connect(version, name, *, clean=True, keep_alive=0, will=None, login=(), flip=0, **values):
    """`login` is a user and a password. `flip` inverts flags, to make the packet invalid."""
    flags = clean << 1 | [0, 0x80, 0xC0][len(login)]
    payload = string(name)
    if will:
        flags |= will.flags
        payload += properties(version, will.values) + will.body
    payload += b"".join(map(string, login))
    header = string("MQTT") + bytes([version, flags ^ flip]) + short(keep_alive)
    return frame(CONNECT, header + properties(version, values) + payload)


def publish(version, topic, payload="", qos=0, *, retain=False, dup=False, number=1, **values):
    header = string(topic) + (short(number) if qos else b"") + properties(version, values)
    return frame(PUBLISH | dup << 3 | qos << 1 | retain, header + raw(payload))


def subscribe(version, filters, number=1, **values):
    """`filters` maps each filter to its options."""
    body = b"".join(string(text) + bytes([options]) for text, options in filters.items())
    return frame(SUBSCRIBE, short(number) + properties(version, values) + body)


def unsubscribe(version, filters, number=1):
    body = b"".join(map(string, filters))
    return frame(UNSUBSCRIBE, short(number) + properties(version, {}) + body)


def ack(kind, number, code=None):
    return frame(kind, short(number) + (b"" if code is None else bytes([code])))


@dataclass
class Packet:
    kind: int
    size: int
    number: int = 0
    codes: list = field(default_factory=list)
    values: dict = field(default_factory=dict)
    present: bool = False
    topic: str = ""
    payload: bytes = field(default=b"", repr=False)
    qos: int = 0
    retain: bool = False
    dup: bool = False

    @property
    def code(self):
        return self.codes[0] if self.codes else 0

    @property
    def text(self):
        return self.payload.decode()


def take(stream, kind):
    """Reads one value of a type from `PROPERTIES`."""
    if kind == "varint":
        low = take(stream, 1)
        if low < 128:
            return low
        high = take(stream, "varint")
        assert high, "a variable-length integer is longer than necessary"
        return low - 128 + high * 128
    if kind == "pair":
        return take(stream, "text"), take(stream, "text")
    if kind == "text":
        return take(stream, "bytes").decode()
    if kind == "bytes":
        return exactly(stream, take(stream, 2))
    return int.from_bytes(exactly(stream, kind), "big")


def exactly(stream, size):
    data = stream.read(size)
    if len(data) < size:
        raise EOFError("a packet is truncated")
    return data


def take_properties(stream):
    block = io.BytesIO(exactly(stream, take(stream, "varint")))
    values = {}
    while identifier := block.read(1):
        name, kind = BY_IDENTIFIER[identifier[0]]
        if kind in ("pair", "varint"):
            values.setdefault(name, []).append(take(block, kind))
        else:
            assert name not in values, f"the property {name} is repeated"
            values[name] = take(block, kind)
    return values


def decode(version, first, body):
    stream = io.BytesIO(body)
    kind = PUBLISH if first & 0xF0 == PUBLISH else first
    assert kind in (PUBLISH, PINGRESP, *CODES[V5]), f"unexpected type or flags: {first:#x}"
    assert (version, kind) != (V3, DISCONNECT), "a server of 3.1.1 sends no DISCONNECT"
    packet = Packet(kind, 1 + len(varint(len(body))) + len(body))
    if kind == PUBLISH:
        packet.dup, packet.qos, packet.retain = bool(first & 8), first >> 1 & 3, bool(first & 1)
        assert packet.qos < 3 and (packet.qos or not packet.dup), packet
        packet.topic = take(stream, "text")
    if packet.qos or kind in (PUBACK, PUBREC, PUBREL, PUBCOMP, SUBACK, UNSUBACK):
        packet.number = take(stream, 2)
        assert packet.number, "a packet identifier is zero"
    if kind == CONNACK:
        flags = take(stream, 1)
        assert flags < 2, "reserved flags of CONNACK are set"
        packet.present, packet.codes = bool(flags), [take(stream, 1)]
    may_be_short = kind in (PUBACK, PUBREC, PUBREL, PUBCOMP, DISCONNECT, PINGRESP)
    if may_be_short:
        packet.codes = list(stream.read(1))
    if version == V5 and not (may_be_short and stream.tell() == len(body)):
        packet.values = take_properties(stream)
    if kind in (SUBACK, UNSUBACK):
        packet.codes = list(stream.read())
    packet.payload = stream.read()
    assert kind == PUBLISH or not packet.payload, f"bytes follow {packet}"
    assert set(packet.codes) <= set(bytes.fromhex(CODES[version].get(kind, ""))), packet
    return packet
