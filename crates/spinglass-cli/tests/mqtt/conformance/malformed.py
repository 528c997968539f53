"""Packets that must end the connection."""

import packets as p
from packets import Will

from .case import checks

SURROGATE, OVERLONG = b"a\xed\xa0\x80", b"a\xc0\xaf"


def first(name, v3, v5, build):
    """A bad first packet. `build` gets the test's context."""

    @checks(v3, v5, f"first_packet, {name}")
    def test(t):
        answer = t.refusal(build(t))
        # A refused login would not show that the packet was found to be invalid.
        assert not answer or (t.is_v5 and answer.code not in (0x86, 0x87)), answer


def later(name, v3, v5, build):
    """A bad packet after CONNACK. `build` gets the version."""

    @checks(v3, v5, f"later_packet, {name}")
    def test(t):
        client = t.connect()
        client.send(build(t.version) + p.frame(p.PINGREQ))
        if answer := client.read():
            assert answer.kind == p.DISCONNECT and answer.code >= 0x80, answer
            assert not client.ended()


def message(topic="a", qos=0, **options):
    return lambda version: p.publish(version, topic, "x", qos, **options)


def without_client_id(t):
    return p.frame(p.CONNECT, t.hello("", login=())[2:-2])


first("no CONNECT", "3.1.0-1", "3.1.0-1 3.14.0-1", lambda t: p.frame(p.PINGREQ))
first("header flags", "2.2.2-1,2", "2.1.3-1", lambda t: b"\x11" + t.hello()[1:])
first("reserved flag", "3.1.2-3 3.2.2-6", "3.1.2-3", lambda t: t.hello(flip=1))
first("extra byte", "3.1.4-1", "3.1.4-1", lambda t: p.frame(p.CONNECT, t.hello()[2:] + b"x"))
first("missing will", "3.1.2-9", "3.1.2-9", lambda t: t.hello(login=(), flip=4))
first("unflagged will", "3.1.2-11", "", lambda t: t.hello(will=Will("a", qos=0), flip=4))
first("QoS without will", "3.1.2-11,13", "3.1.2-11", lambda t: t.hello(flip=8))
first("retain without will", "3.1.2-11,15", "3.1.2-13", lambda t: t.hello(flip=0x20))
first("will QoS 3", "3.1.2-14", "3.1.2-12", lambda t: t.hello(will=Will("a", qos=3)))
first("unflagged user", "3.1.2-18", "3.1.2-16", lambda t: t.hello(flip=0x80))
first("missing user", "3.1.2-19", "3.1.2-17", lambda t: t.hello(login=(), flip=0x80))
first("unflagged password", "3.1.2-20", "3.1.2-18", lambda t: t.hello(flip=0x40))
first("missing password", "3.1.2-21", "3.1.2-19", lambda t: t.hello(login=["a"], flip=0x40))
first("password alone", "3.1.2-22", None, lambda t: t.hello(login=["a"], flip=0xC0))
first("missing client id", "3.1.3-3", "3.1.3-3", without_client_id)
first("client id not UTF-8", "3.1.3-4", "3.1.3-4", lambda t: t.hello(SURROGATE))
first("will not UTF-8", "3.1.3-10", "3.1.3-11", lambda t: t.hello(will=Will(SURROGATE)))
first("user not UTF-8", "3.1.3-11", "3.1.3-12", lambda t: t.hello(login=[SURROGATE, "a"]))
first("wildcard in will", "4.7.1-1", "4.7.0-1", lambda t: t.hello(will=Will("a/#")))
first("receive maximum 0", None, "4.13.1-1", lambda t: t.hello(receive_max=0))
first("packet size 0", None, "4.13.1-1", lambda t: t.hello(packet_max=0))

later("surrogate", "1.5.3-1 3.3.2-1", "1.5.4-1 3.3.2-1", message(SURROGATE))
later("overlong UTF-8", "1.5.3-1", "1.5.4-1", message(OVERLONG))
later("NUL in topic", "1.5.3-2 4.7.3-2", "1.5.4-2 4.7.3-2", message("a\0"))
later("NUL in filter", "4.7.3-2", "4.7.3-2", lambda v: p.subscribe(v, {"a\0": 0}))
later("empty topic", "4.7.3-1", "4.7.3-1", message(""))
later("+ in topic", "3.3.2-2 4.7.1-1", "3.3.2-2 4.7.0-1", message("a/+"))
later("# in topic", "3.3.2-2 4.7.1-1", "3.3.2-2 4.7.0-1", message("a/#"))
later("QoS 3", "3.3.1-4", "3.3.1-4", message(qos=3))
later("DUP with QoS 0", "3.3.1-2", "3.3.1-2", message(dup=True))
later("PUBLISH 0", "2.3.1-1", "2.2.1-3", message(qos=1, number=0))
later("SUBSCRIBE 0", "2.3.1-1", "2.2.1-3", lambda v: p.subscribe(v, {"a": 0}, 0))
later("UNSUBSCRIBE 0", "2.3.1-1", "2.2.1-3", lambda v: p.unsubscribe(v, ["a"], 0))
later("bad property name", None, "1.5.7-1", message(pairs=(SURROGATE, "a")))
later("bad property value", None, "1.5.7-1", message(pairs=("a", "\0")))
later("no property length", None, "2.2.2-1", lambda v: p.publish(p.V3, "a"))
later("repeated property", None, "4.13.1-1", message(expiry=[1, 2]))
later("misplaced property", None, "4.13.1-1", message(receive_max=1))
later("alias 0", None, "3.3.2-8", message(alias=0))
later("response topic not UTF-8", None, "3.3.2-13", message(response_topic=SURROGATE))
later("wildcard in response topic", None, "3.3.2-14", message(response_topic="a/#"))
later("content type not UTF-8", None, "3.3.2-19", message(content_type=SURROGATE))
later("subscription id in PUBLISH", None, "3.3.4-6", message(subscription_ids=1))
later("PINGREQ flags", "2.2.2-1,2", "2.1.3-1", lambda v: p.frame(p.PINGREQ | 1))
later("PUBREL flags", "3.6.1-1", "3.6.1-1", lambda v: p.ack(0x60, 1))
later("SUBSCRIBE flags", "3.8.1-1", "3.8.1-1", lambda v: b"\x80" + p.subscribe(v, {"a": 0})[1:])
later("UNSUBSCRIBE flags", "3.10.1-1", "3.10.1-1", lambda v: b"\xa0" + p.unsubscribe(v, ["a"])[1:])
later("AUTH flags", None, "3.15.1-1", lambda v: p.frame(p.AUTH | 1))
later("filter not UTF-8", "3.8.3-1", "3.8.3-1", lambda v: p.subscribe(v, {SURROGATE: 0}))
later("no filter", "3.8.3-3", "3.8.3-2", lambda v: p.subscribe(v, {}))
later("reserved option", "3.8.3-4", "3.8.3-5", lambda v: p.subscribe(v, {"a": 0x40}))
later("option of version 5", "3.8.3-4", None, lambda v: p.subscribe(v, {"a": p.NO_LOCAL}))
later("filter with QoS 3", "3.8.3-4", "4.13.1-1", lambda v: p.subscribe(v, {"a": 3}))
later("retain handling 3", None, "4.13.1-1", lambda v: p.subscribe(v, {"a": 0x30}))
later("shared, no local", None, "3.8.3-4", lambda v: p.subscribe(v, {"$share/g/a": p.NO_LOCAL}))
later("UNSUBSCRIBE not UTF-8", "3.10.3-1", "3.10.3-1", lambda v: p.unsubscribe(v, [SURROGATE]))
later("empty UNSUBSCRIBE", "3.10.3-2", "3.10.3-2", lambda v: p.unsubscribe(v, []))
later("type 0", "4.8.0-1", "4.13.1-1", lambda v: p.frame(0))
later("AUTH", "4.8.0-1", "4.13.1-1", lambda v: p.frame(p.AUTH))
later("CONNACK", "4.8.0-1", "4.13.1-1", lambda v: p.frame(p.CONNACK, b"\0\0"))
later("length of five bytes", "4.8.0-1", "4.13.1-1", lambda v: b"\x30\x80\x80\x80\x80\x01")
