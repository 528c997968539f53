"""CONNECT, its refusal, keep-alive, and what answers may contain."""

import string
import time

import packets as p
from accounts import GUEST
from client import texts
from runner import equal

from .case import checks


@checks(
    "3.1.4-4 3.2.0-1 3.2.2-1 3.12.4-1 7.0.0-2 7.1.1-1",
    "3.1.2-28 3.1.4-5 3.2.0-1 3.2.2-1,2 3.12.4-1 4.2.0-1 4.12.0-6",
)
def connack_comes_first(t):
    client = t.open()
    client.send(t.hello(ask_response_info=0) + p.frame(p.PINGREQ))
    answer = client.read()
    equal((answer.kind, answer.code, answer.present), (p.CONNACK, 0, False))
    equal(answer.values.keys() & {"response_info", "auth_method"}, set())
    client.expect(p.PINGRESP)


@checks("3.1.0-2", "3.1.0-2 3.2.0-2")
def second_connect(t):
    client = t.connect()
    client.send(t.hello())
    client.expelled(0x82)


@checks("3.1.2-1", "3.1.2-1")
def wrong_protocol_name(t):
    client = t.open()
    client.send(t.hello().replace(b"MQTT", b"MQXX"))
    answer = client.stream.read()
    assert not answer or (answer[0] == p.CONNACK and answer[3]), answer


@checks("3.1.2-2", "3.1.2-2")
def unknown_version(t):
    client = t.open()
    client.send(t.hello().replace(b"MQTT" + bytes([t.version]), b"MQTT\x09"))
    equal(client.stream.read(), p.frame(p.CONNACK, b"\0\x01"))


@checks("3.1.3-5", "3.1.3-5")
def portable_client_ids(t):
    alphabet = string.ascii_letters + string.digits
    # Concurrent runs of this test must not share the id of one byte.
    t.connect(alphabet[t.version * 2 + (t.near is t.far)])
    for start in range(0, len(alphabet), 11):
        t.connect(t.name + alphabet[start : start + 11])


@checks("3.1.3-6", "3.1.3-6,7 3.2.2-16")
def assigned_client_ids(t):
    one, other = t.connect("", session_expiry=600), t.connect("")
    one.ping()
    other.ping()
    if t.is_v5:
        name = one.connack.values["assigned_id"]
        assert name != other.connack.values["assigned_id"]
        assert t.connect(name, clean=False).connack.present


@checks("3.1.3-8")
def empty_client_id_needs_a_clean_session(t):
    equal(t.refusal(t.hello("", clean=False)).code, 2)


@checks("3.1.3-9", "3.1.3-8")
def long_client_id(t):
    t.connect(t.name.ljust(255, "x"))
    equal(t.refusal(t.hello(t.name.ljust(256, "x"))).code, 0x85 if t.is_v5 else 2)


@checks("3.1.4-5 3.2.2-4,5", "3.1.4-2,6 3.2.2-6..8 3.14.0-1 4.13.2-1")
def refused_connect_has_no_effect(t):
    owner = t.resume().subscribe(t.topic)
    hello = t.hello(clean=False, login=("admin", "wrong"), will=p.Will(t.topic))
    assert t.refusal(hello + p.publish(t.version, t.topic, "x")).code in (4, 5, 0x86, 0x87)
    equal(owner.drain(), [])


@checks(v5="4.12.0-1")
def unknown_authentication_method(t):
    equal(t.refusal(t.hello(auth_method="SCRAM-SHA-1")).code, 0x8C)


@checks("3.1.4-2", "3.1.4-3 3.14.2-1,2 3.14.4-1,2 4.13.2-1")
def takeover(t):
    old = t.connect(t.name, broker=t.far, session_expiry=600)
    new = t.connect(t.name)
    last = [(it.kind, it.code, "session_expiry" in it.values) for it in old.ended()]
    equal(last, [(p.DISCONNECT, 0x8E, False)] if t.is_v5 else [])
    equal(new.drain(t.peer), [])


@checks("3.1.2-24", "3.1.2-22 3.2.2-22")
def keep_alive(t):
    watcher, unlimited = t.watcher(), t.connect(keep_alive=0)
    start = time.monotonic()
    client = t.connect(keep_alive=2, will=p.Will(t.topic))
    assert "server_keep_alive" not in client.connack.values
    client.ended()
    # Only the lower bound holds under any load.
    assert time.monotonic() - start > 2.9
    equal(watcher.message().text, "offline")
    unlimited.ping()


@checks("3.3.5-2", "3.4.2-1")
def unauthorized_publish(t):
    watcher, guest = t.watcher(), t.connect(login=GUEST)
    guest.publish(f"{t.topic}/open", "allowed")
    guest.publish(t.topic, "dropped", 0)
    guest.send(p.publish(t.version, t.topic, "refused", 1))
    if answer := guest.read():
        equal((answer.kind, answer.code), (p.PUBACK, 0x87 if t.is_v5 else 0))
    assert answer or not t.is_v5
    equal(texts(watcher.drain(t.connect())), ["allowed"])


def failures(t, guest):
    """One negative answer of each type."""
    answers = [guest.try_publish(t.topic, "x", qos) for qos in (1, 2)]
    answers += [guest.release(7), guest.try_subscribe({t.topic: 0}), guest.unsubscribe(t.topic)]
    equal([answer.code for answer in answers], [0x87, 0x87, 0x92, 0x87, 0x11])
    return answers


@checks(v5="3.1.2-29 3.4.2-1 3.5.2-1 3.7.2-1 3.9.3-2 3.11.3-2")
def no_problem_information(t):
    for answer in failures(t, t.connect(login=GUEST, problem_info=0)):
        equal(answer.values, {})


@checks(v5="3.2.2-19,20 3.4.2-2,3 3.5.2-2,3 3.7.2-2,3 3.9.2-1,2 3.11.2-1,2 3.14.2-3,4")
def answers_fit_a_small_packet_size(t):
    limit = t.connect().connack.size
    guest = t.connect(login=GUEST, packet_max=limit)
    answers = [guest.connack, *failures(t, guest)]
    guest.send(p.publish(t.version, "#"))
    answers += [guest.expect(p.DISCONNECT), t.refusal(t.hello(login=(), packet_max=limit))]
    equal([answer for answer in answers if answer.size > limit], [])
