"""Persistent sessions, redelivery and expiry."""

import time

import packets as p
from client import texts
from runner import equal

from .case import checks


@checks("3.1.2-4,5 3.1.3-2 3.2.2-2,3 4.1.0-1 4.5.0-1", "3.1.2-5,6,23 3.1.3-2 3.2.2-3 4.5.0-1")
def session_resumes(t):
    client = t.resume().subscribe(t.topic)
    assert not client.connack.present
    client.disconnect()
    for qos in (1, 2):
        t.peer.publish(t.topic, f"queued {qos}", qos)
    t.settle()
    assert not t.connect(clean=False).connack.present
    client = t.resume()
    assert client.connack.present
    t.peer.publish(t.topic, "live")
    equal(texts(client.drain(t.peer)), ["queued 1", "queued 2", "live"])


@checks("3.1.2-6 3.1.4-3 3.2.2-1", "3.1.2-4 3.1.4-4 3.2.2-2")
def clean_start_discards_the_session(t):
    t.resume().subscribe(t.topic).disconnect()
    t.peer.publish(t.topic, "queued")
    client = t.connect(t.name)
    assert not client.connack.present
    t.peer.publish(t.topic, "live")
    equal(client.drain(t.peer), [])
    client.disconnect()
    assert not t.resume().connack.present


@checks("3.1.2-6")
def clean_session_is_not_inherited_by_takeover(t):
    t.connect(t.name).subscribe(t.topic)
    assert not t.resume().connack.present


@checks("4.1.0-2", "4.1.0-1")
def session_lasts_while_connected(t):
    client = t.resume(session_expiry=1).subscribe(t.topic)
    time.sleep(3)
    t.peer.publish(t.topic, "x")
    equal(client.message().text, "x")


@checks(v5="4.1.0-2 3.1.2-8")
def session_expires_and_releases_its_will(t):
    watcher = t.watcher()
    t.resume(session_expiry=1, will=p.Will(t.topic, will_delay=3600)).drop()
    equal(watcher.message().text, "offline")
    assert not t.resume().connack.present


@checks(v5="4.1.0-2")
def disconnect_shortens_the_session(t):
    t.resume().disconnect(b"\0" + p.properties(p.V5, {"session_expiry": 0}))
    assert not t.resume().connack.present


@checks("2.3.1-4 3.3.1-1 4.3.2-1 4.4.0-1 4.6.0-1", "2.2.1-4 3.3.1-1 4.3.2-1..3 4.4.0-1")
def unacknowledged_messages_are_sent_again(t):
    client = t.resume().subscribe(t.topic)
    t.peer.publish_all((t.topic, text) for text in "abcd")
    sent = client.messages(4, ack=False)
    equal(len({it.number for it in sent}), 4)
    equal({(it.qos, it.dup) for it in sent}, {(1, False)})
    client.send(p.ack(p.PUBACK, sent[0].number))
    equal(client.drain(t.peer), [])
    client.ping()
    client.drop()
    again = [(it.number, it.text, it.dup) for it in t.resume().drain(t.peer)]
    equal(again, [(it.number, it.text, True) for it in sent[1:]])


@checks(v5="4.4.0-2")
def rejected_message_is_not_sent_again(t):
    client = t.resume().subscribe(t.topic)
    t.peer.publish(t.topic, "x")
    client.send(p.ack(p.PUBACK, client.message(ack=False).number, 0x80))
    client.disconnect()
    equal(t.resume().drain(t.peer), [])


@checks(v5="3.3.2-5,6")
def queued_messages_expire(t):
    t.resume().subscribe(t.topic).disconnect()
    t.peer.publish(t.topic, "short", expiry=1)
    t.peer.publish(t.topic, "long", expiry=1000)
    t.settle()
    time.sleep(3)
    found = t.resume().drain(t.peer)
    equal(texts(found), ["long"])
    assert 500 < found[0].values["expiry"] <= 998, found
