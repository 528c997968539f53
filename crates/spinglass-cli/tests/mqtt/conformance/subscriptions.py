"""Filters, their options, and shared subscriptions."""

import packets as p
from accounts import GUEST
from client import texts
from runner import equal, wait

from .case import checks


@checks("2.3.1-7 3.8.4-1,2,4,5 3.9.3-1,2", "2.2.1-6 3.8.4-1,2,5..7 3.9.3-1,2")
def suback_has_a_code_for_each_filter(t):
    guest = t.connect(login=GUEST)
    filters = {f"{t.topic}/open/a": 1, f"{t.topic}/open/b": 0, t.topic: 1}
    equal(guest.try_subscribe(filters).codes, [1, 0, 0x87 if t.is_v5 else 0x80])
    t.peer.publish_all(zip(filters, "abc", strict=True))
    equal([(it.text, it.qos) for it in guest.drain(t.peer)], [("a", 1), ("b", 0)])


@checks("3.8.4-3", "3.8.4-3,4")
def same_filter_replaces_the_subscription(t):
    t.retain("kept")
    client = t.subscriber()
    equal(texts(client.drain()), ["kept"])
    t.peer.send(p.publish(t.version, t.topic, "live") * 100)
    client.subscribe(t.topic, options=0)
    equal(sorted(texts(client.drain(t.peer))), ["kept"] + ["live"] * 100)
    t.peer.publish(t.topic)
    equal([it.qos for it in client.drain(t.peer)], [0])


@checks("3.3.5-1", "3.3.4-2..4")
def overlapping_filters(t):
    client = t.connect()
    for number, (suffix, qos) in enumerate((("/a", 0), ("/+", 1), ("/#", 0), ("/b", 1)), 126):
        client.subscribe(t.topic + suffix, options=qos, subscription_ids=number)
    t.peer.publish(f"{t.topic}/a")
    (found,) = client.drain(t.peer)
    equal(found.qos, 1)
    if t.is_v5:
        equal(sorted(found.values["subscription_ids"]), [126, 127, 128])


@checks(v5="3.8.3-3")
def no_local(t):
    client = t.subscriber(1 | p.NO_LOCAL)
    client.publish(t.topic, "own")
    t.peer.publish(t.topic, "other")
    equal(texts(client.drain(t.peer)), ["other"])


@checks("2.3.1-7 3.10.4-1,2,4..6", "2.2.1-6 3.10.4-1,2,4..6 3.11.3-1,2")
def unsubscribe_compares_the_text(t):
    a, b, c, wildcard = (f"{t.topic}/{level}" for level in "abc+")
    client = t.connect().subscribe(a, b, c)
    client.unsubscribe(wildcard)
    equal(client.unsubscribe(a, b, wildcard).codes, [0, 0, 0x11] if t.is_v5 else [])
    t.peer.publish_all((topic, topic) for topic in (a, b, c))
    equal(texts(client.drain(t.peer)), [c])


@checks("3.10.4-3", "3.10.4-3")
def started_delivery_survives_unsubscribe(t):
    client = t.resume().subscribe(t.topic)
    t.peer.publish(t.topic, "x")
    client.message(ack=False)
    client.unsubscribe(t.topic)
    client.drop()
    equal(texts(t.resume().drain()), ["x"])


@checks("3.3.2-3 4.7.1-2,3", "3.3.2-3 4.7.1-1,2")
def wildcards(t):
    topics = ["", "/", "//b", "/a", "/a/b", "/a/b/c"]
    matches = {"/#": topics, "/+": ["/", "/a"], "/+/b": ["//b", "/a/b"], "/+/+/+/+": []}
    matches |= {"/a/#": topics[3:], "/+/#": topics[1:], "": [""]}
    clients = {text: t.connect().subscribe(t.topic + text) for text in matches}
    t.peer.publish_all(((t.topic + topic, "x") for topic in topics), retain=True)
    for text, client in clients.items():
        expected = [t.topic + topic for topic in matches[text]]
        equal([it.topic for it in client.drain(t.peer)], expected)
        equal(sorted(t.near.retained(t.topic + text)), expected)


@checks("1.5.3-3 4.7.3-4", "1.5.4-3 4.7.3-4")
def topics_are_not_normalized(t):
    levels = ["a", "A", "\ufeffa", "a ", "/a", "a/", "./a", "%61", "\u00e9", "e\u0301", "*", "**"]
    topics = [f"{level}/{t.topic}" for level in levels]
    clients = {topic: t.connect().subscribe(topic) for topic in topics}
    t.peer.publish_all((topic, "x") for topic in topics)
    for topic, client in clients.items():
        equal([it.topic for it in client.drain(t.peer)], [topic])


@checks("4.7.2-1", "4.7.2-1")
def leading_wildcard_skips_dollar_topics(t):
    topic = f"$app/{t.topic}"
    for text, count in (("#", 0), (f"+/{t.topic}", 0), ("$app/+", 2)):
        client = t.connect().subscribe(text, options=0)
        t.peer.publish(topic, "x", retain=True)
        equal([it.topic for it in client.drain(t.peer)].count(topic), count)
        client.close()


def refuses(t, *filters):
    for text in filters:
        client = t.connect()
        client.send(p.subscribe(t.version, {text: 0}))
        answer = client.read()
        assert not answer or answer.code >= 0x80, f"{text}: {answer}"


@checks("4.7.1-2,3 4.7.3-1", "4.7.1-1,2 4.7.3-1")
def invalid_filters(t):
    refuses(t, "", "a#", "#/a", "a/#/", "a+", "a/+b", "++")


@checks(v5="4.8.2-1,2")
def invalid_shared_filters(t):
    refuses(t, "$share//a", "$share/g", "$share/g/", "$share/+/a", "$share/g#/a", "$share/g/a#")


def join(t, qos):
    """A member of this test's group, once the peer's messages reach it."""
    member = t.connect().subscribe(f"$share/g/{t.topic}", options=qos)
    wait(lambda: t.peer.publish(t.topic, "probe") or bool(member.drain(t.peer)))
    return member


def next_job(member):
    while (message := member.message(ack=False)).text == "probe":
        if message.qos:
            member.send(p.ack(p.PUBACK, message.number))
    return message


@checks(v5="4.8.2-3")
def shared_delivery_respects_the_granted_qos(t):
    member = join(t, 0)
    t.peer.publish(t.topic, "job")
    equal(next_job(member).qos, 0)


@checks(v5="4.8.2-6")
def rejected_shared_message_goes_to_nobody_else(t):
    first = join(t, 1)
    t.peer.publish(t.topic, "rejected")
    job = next_job(first)
    second = t.connect().subscribe(f"$share/g/{t.topic}")
    first.send(p.ack(p.PUBACK, job.number, 0x80))
    first.disconnect()
    t.peer.publish(t.topic, "next")
    equal(next_job(second).text, "next")
    assert "rejected" not in texts(second.drain(t.peer))
