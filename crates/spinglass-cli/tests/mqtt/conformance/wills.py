"""Wills of clients whose agent keeps running."""

import time

import packets as p
from runner import equal

from .case import checks


@checks("3.1.2-8..10,12,14,16 3.1.3-1", "3.1.2-7,8,10,12,14 3.1.3-1")
def will_is_published_once(t):
    watcher = t.watcher()
    for qos in (0, 1, 2):
        t.resume(will=p.Will(t.topic, qos=qos)).drop()
        will = watcher.message()
        equal((will.topic, will.text, will.qos), (t.topic, "offline", min(qos, 1)))
    t.resume().drop()
    equal(watcher.drain(t.connect(t.name)), [])
    equal(t.far.retained(t.topic), {})


@checks("3.1.2-17", "3.1.2-15")
def retained_will(t):
    watcher = t.watcher()
    t.connect(will=p.Will(t.topic, retain=True)).drop()
    watcher.message()
    equal(t.far.retained(t.topic), {t.topic: "offline"})


@checks("3.1.2-10 3.14.4-3", "3.1.2-10 3.14.4-3")
def disconnect_discards_the_will(t):
    watcher = t.watcher()
    t.resume(will=p.Will(t.topic)).disconnect()
    equal(watcher.drain(t.connect(t.name)), [])


@checks("3.14.1-1", "3.14.1-1")
def malformed_disconnect_keeps_the_will(t):
    watcher, client = t.watcher(), t.connect(will=p.Will(t.topic))
    client.send(p.frame(p.DISCONNECT | 1))
    client.expelled(0x81)
    equal(watcher.message().text, "offline")


@checks("3.1.2-8", "3.1.2-8")
def takeover_at_the_same_agent_publishes_the_will(t):
    watcher = t.watcher()
    t.connect(t.name, will=p.Will(t.topic))
    t.connect(t.name)
    equal(watcher.message().text, "offline")


@checks(v5="3.1.2-8 3.1.3-10")
def requested_will_has_its_properties(t):
    values = {"pairs": [("z", "1"), ("a", "2"), ("z", "0")], "content_type": "text/plain"}
    watcher = t.watcher()
    t.connect(will=p.Will(t.topic, will_delay=0, **values)).disconnect(b"\x04")
    equal(watcher.message().values, values)


@checks(v5="3.1.2-8")
def will_is_delayed(t):
    watcher, start = t.watcher(), time.monotonic()
    t.resume(will=p.Will(t.topic, will_delay=2)).drop()
    equal(watcher.message().text, "offline")
    assert time.monotonic() - start > 1.9


@checks(v5="3.1.3-9")
def reconnecting_cancels_a_delayed_will(t):
    watcher = t.watcher()
    t.resume(will=p.Will(t.topic, will_delay=500)).drop()
    t.resume().drop()
    # The end of the session would release a will that is still pending.
    equal(watcher.drain(t.connect(t.name)), [])
