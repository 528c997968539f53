"""Acknowledgements, order, properties, topic aliases and flow control."""

import time

import packets as p
from accounts import GUEST
from client import texts
from runner import equal

from .case import checks


@checks("2.3.1-5,6 3.3.4-1 3.8.4-5,6 4.3.1-1", "2.2.1-2,5 3.3.4-1 3.8.4-7,8 4.3.1-1")
def delivery_has_the_lower_qos(t):
    for asked in (0, 1, 2):
        client = t.connect()
        granted = client.try_subscribe({t.topic: asked}).code
        equal(granted, asked)
        for qos in (0, 1, 2):
            t.peer.publish(t.topic, "x", qos)
            found = client.message()
            equal((found.qos, found.dup, found.text), (min(qos, granted), False, "x"))


@checks("", "1.5.5-1 2.2.2-1")
def lengths_around_each_boundary(t):
    client = t.subscriber()
    for size in [0, *range(108, 114), *range(16364, 16370)]:
        t.peer.publish(t.topic, bytes(size))
        found = client.message()
        equal((found.payload, found.values), (bytes(size), {}))


@checks("3.3.1-3 4.3.2-2", "3.3.1-3 4.3.2-4,5")
def qos_1_identifier_is_free_after_puback(t):
    client = t.subscriber()
    for dup in (False, True):
        t.peer.send(p.publish(t.version, t.topic, "x", 1, number=7, dup=dup))
        t.peer.expect(p.PUBACK, 7)
    equal([it.dup for it in client.drain(t.peer)], [False, False])


@checks("4.3.3-2", "4.3.3-8,10..12")
def qos_2_is_forwarded_once(t):
    def offer(text, dup):
        client.send(p.publish(t.version, t.topic, text, 2, number=7, dup=dup))
        equal(client.expect(p.PUBREC, 7).code, 0)

    watcher, client = t.watcher(), t.resume()
    for text in ("first", "second"):
        offer(text, dup=False)
        offer(text, dup=True)
        client.drop()
        client = t.resume()
        offer(text, dup=True)
        equal(client.release(7).code, 0)
    equal(texts(watcher.drain(client)), ["first", "second"])


@checks("4.3.3-1", "3.6.2-1..3 4.3.3-1..7")
def qos_2_delivery_repeats_only_its_last_step(t):
    def reconnect(client, broker):
        client.drop()
        return t.resume(broker=broker)

    client = t.resume().subscribe(t.topic, options=2)
    # The delivery must begin before the message expires, and go on afterwards.
    t.peer.publish(t.topic, "x", 2, expiry=15)
    first = client.message(ack=False)
    time.sleep(15.5)
    client = reconnect(client, t.far)
    again = client.message(ack=False)
    equal([(it.qos, it.number, it.dup) for it in (first, again)], [(2, 1, False), (2, 1, True)])
    client.send(p.ack(p.PUBREC, 1))
    equal(client.expect(p.PUBREL, 1).size, 4)
    client = reconnect(client, t.near)
    client.expect(p.PUBREL, 1)
    client.send(p.ack(p.PUBCOMP, 1))
    equal(client.drain(), [])
    equal(reconnect(client, t.far).drain(), [])


@checks(v5="4.8.2-4,5")
def qos_2_shared_delivery_stays_with_its_member(t):
    share = f"$share/g/{t.topic}"
    member = t.resume().subscribe(share, options=2)
    t.peer.publish(t.topic, "begun", 2)
    member.message(ack=False)
    other = t.connect().subscribe(share, options=2)
    member.drop()
    equal(t.resume().message(ack=False).text, "begun")
    t.connect(t.name)
    t.peer.publish(t.topic, "next", 2)
    equal(texts([other.message(), *other.drain(t.peer)]), ["next"])


@checks(v5="4.3.3-9")
def qos_2_identifier_is_free_after_a_refusal(t):
    watcher, guest = t.watcher(), t.connect(login=GUEST)
    for topic, code in ((t.topic, 0x87), (f"{t.topic}/open", 0)):
        guest.send(p.publish(t.version, topic, "x", 2, number=7))
        equal(guest.expect(p.PUBREC, 7).code, code)
    guest.release(7)
    equal([it.topic for it in watcher.drain(guest)], [f"{t.topic}/open"])


@checks(v5="4.3.3-13")
def qos_2_completes_after_expiry(t):
    t.peer.send(p.publish(t.version, t.topic, "x", 2, number=7, expiry=1))
    t.peer.expect(p.PUBREC, 7)
    time.sleep(2.5)
    equal(t.peer.release(7).code, 0)


@checks("4.6.0-5,6", "4.6.0-5,6")
def order_is_kept(t):
    client, sent = t.subscriber(), [str(number) for number in range(300)]
    t.peer.publish_all((t.topic, text) for text in sent)
    equal(texts(client.drain(t.peer)), sent)
    mixed = (p.publish(t.version, t.topic, text, retain=text[-1] == "5") for text in sent)
    t.peer.send(b"".join(mixed))
    equal(texts(client.drain(t.peer)), sent)


@checks(v5="3.3.2-4,15..18,20")
def properties_are_forwarded(t):
    values = {"format": 1, "content_type": "a/é", "response_topic": "r", "correlation": b"\0\xff"}
    values["pairs"] = [("z", "01"), ("not a header", "é"), ("z", "1.50"), ("", ""), ("a", "true")]
    client = t.subscriber()
    t.retain("x", **values)
    equal(client.message().values, values)
    equal(t.subscriber().message().values, values)


@checks(v5="3.1.2-26,27 3.3.2-9,11,12")
def topic_aliases(t):
    clients = {limit: t.connect(alias_max=limit).subscribe(f"{t.topic}/+") for limit in (0, 1)}
    aliases = range(1, t.peer.connack.values["alias_max"] + 1)
    for alias in aliases:
        t.peer.publish(f"{t.topic}/{alias}", alias=alias)
    for alias in aliases:
        t.peer.publish("", alias=alias)
    for limit, client in clients.items():
        found = client.drain(t.peer)
        equal([it.topic for it in found], [f"{t.topic}/{alias}" for alias in aliases] * 2)
        assert all(it.values.get("alias", 0) <= limit for it in found)
    t.peer.send(p.publish(t.version, t.topic, alias=aliases.stop))
    t.peer.expelled(0x94)


@checks(v5="3.3.2-7")
def aliases_end_with_the_connection(t):
    t.resume().publish(t.topic, alias=1)
    client = t.resume()
    client.send(p.publish(t.version, "", alias=1))
    client.expelled(0x82, 0x94)


@checks(v5="3.1.2-24,25")
def message_above_the_clients_limit_is_skipped(t):
    limit = len(p.publish(t.version, t.topic, bytes(200), 1))
    client = t.resume(packet_max=limit, receive_max=1).subscribe(t.topic)
    t.peer.publish_all((t.topic, bytes(size)) for size in (201, 200, 201))
    equal([it.size for it in client.drain(t.peer)], [limit])
    client.disconnect()
    equal(t.resume().drain(t.peer), [])


@checks(v5="3.3.4-9,10 4.9.0-1..3")
def receive_maximum(t):
    def receive_only(client, expected):
        found = client.messages(len(expected), ack=False)
        client.subscribe(f"{t.topic}/a").publish(f"{t.topic}/b")
        client.ping()
        equal(texts([*found, *client.inbox]), list(expected))
        return found

    client = t.resume(receive_max=2).subscribe(t.topic)
    t.peer.publish_all((t.topic, text) for text in "abcde")
    t.settle()
    client.send(p.ack(p.PUBACK, receive_only(client, "ab")[0].number))
    receive_only(client, "c")
    client.drop()
    receive_only(t.resume(receive_max=1), "b")
