"""Retained messages."""

import time

import packets as p
from client import texts
from runner import equal

from .case import checks


@checks("3.3.1-5..8,12", "3.3.1-5,8,9")
def latest_retained_message_is_kept(t):
    for text, qos in (("first", 1), ("second", 0), ("third", 1)):
        t.retain(text, qos)
        t.peer.publish(t.topic, "not retained")
        t.peer.publish(t.topic, "")
        t.settle()
        equal([(it.text, it.qos, it.retain) for it in t.subscriber().drain()], [(text, qos, True)])


@checks("3.1.2-7", "")
def retained_message_outlives_the_session(t):
    t.retain("x")
    t.peer.disconnect()
    equal(t.near.retained(f"{t.topic}/#"), {t.topic: "x"})


@checks("3.3.1-9..11", "3.3.1-6,7,12")
def empty_payload_deletes(t):
    client = t.subscriber()
    t.retain("x")
    t.retain("")
    equal([(it.text, it.retain) for it in client.drain()], [("x", False), ("", False)])
    equal(t.subscriber().drain(), [])


@checks(v5="3.3.1-9..11")
def retain_handling(t):
    t.retain("x")
    for option, counts in ((0, [1, 1]), (p.RETAINED_IF_NEW, [1, 0]), (p.NO_RETAINED, [0, 0])):
        client = t.connect()
        equal([len(client.subscribe(t.topic, options=option).drain()) for _ in counts], counts)


@checks(v5="3.3.1-13")
def retain_as_published(t):
    client = t.subscriber(p.KEEP_RETAIN)
    for retain in (True, False):
        t.peer.publish(t.topic, "x", retain=retain)
        equal(client.message().retain, retain)


@checks(v5="3.3.2-5,6")
def retained_messages_expire(t):
    t.peer.publish(f"{t.topic}/a", "short", retain=True, expiry=1)
    t.retain("long", expiry=1000)
    time.sleep(3)
    found = t.connect().subscribe(f"{t.topic}/#").drain()
    equal(texts(found), ["long"])
    assert 500 < found[0].values["expiry"] <= 998, found
