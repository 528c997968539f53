"""Publish/subscribe between two nodes."""

import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from typing import Any

import pytest

import spinglass.sync as spinglass
from spinglass.sync import Node
from support import HANG_LIMIT, isolated, wait


def test_payloads_and_headers_arrive_unchanged(node: Node, peer: Node) -> None:
    when = datetime(1969, 7, 20, 20, 17, 40, 1, UTC)
    headers = {"a": True, "b": -(2**63), "c": 0.5, "d": "é", "e": b"\0", "f": [1, ["x"]], "g": when}
    large = bytes(range(256)) * 4096
    with peer.topic("plain").subscribe() as messages:
        topic = node.topic("plain")
        wait(topic.has_subscribers)
        topic.publish("é", headers=headers)
        topic.publish(json=None)
        topic.publish(memoryview(large))
        first, second, third = (messages.next(timeout=HANG_LIMIT) for _ in range(3))
    assert first == spinglass.Message("é".encode(), headers, "plain", node.id, 0)
    assert first.headers["a"] is True
    assert (second.payload, third.payload) == (b"null", large)


def test_a_pattern_with_a_filter(node: Node, peer: Node) -> None:
    with peer.topic("price/+").subscribe(where="eur > 10") as messages:
        wait(node.topic("price/tea").has_subscribers)
        for name, eur in ("cost/tea", 30), ("price/tea", 5), ("price/tea", 20):
            node.topic(name).publish(headers={"eur": eur})
        message = messages.next(timeout=HANG_LIMIT)
    assert (message.topic, message.headers) == ("price/tea", {"eur": 20})


def test_a_share_leaves_messages_out_without_gaps(node: Node, peer: Node) -> None:
    with peer.topic("busy").subscribe(share=0.25) as messages:
        topic = node.topic("busy")
        wait(topic.has_subscribers)
        for number in range(200):
            topic.publish(json=number)
            topic.flush()
        received = [messages.next(timeout=HANG_LIMIT) for _ in range(20)]
    assert received[-1].json() > 50
    assert not any(message.missed for message in received)


def test_a_retained_message_is_replayed(node: Node, peer: Node) -> None:
    topic = node.topic("state")
    topic.keep(1)
    topic.publish("on")
    topic.flush()
    with peer.topic("state").subscribe(replay=True) as messages:
        assert messages.next(timeout=HANG_LIMIT).text() == "on"


def test_a_subscription_can_begin_in_the_past(node: Node, peer: Node) -> None:
    steps = ["created", "paid", "shipped"]
    for step in steps:
        node.topic(f"past/{step}").publish(step)
    time.sleep(1)  # A plain subscription gets nothing that old.
    with peer.topic("past/#").subscribe(since=3600) as messages:
        assert [messages.next(timeout=HANG_LIMIT).text() for _ in steps] == steps


def test_own_messages_can_be_left_out(node: Node, peer: Node) -> None:
    topic = node.topic("own")
    with topic.subscribe(own=False) as others, topic.subscribe() as everything:
        topic.publish("mine")
        assert everything.next(timeout=HANG_LIMIT).text() == "mine"
        wait(peer.topic("own").has_subscribers)
        peer.topic("own").publish("marker")
        assert others.next(timeout=HANG_LIMIT).text() == "marker"


def flood(topic: spinglass.Topic[Any], count: int) -> None:
    """Publish more than a subscription's queue holds, and then an empty message."""
    with topic.subscribe() as quick:
        for payload in [bytes(1_000_000)] * count + [b""]:
            topic.publish(payload)
            quick.next(timeout=HANG_LIMIT)


def test_a_slow_reader_loses_nothing(node: Node) -> None:
    topic, began = node.topic("flood"), time.time()
    with topic.subscribe() as slow:
        flood(topic, 80)
        messages = [slow.next(timeout=HANG_LIMIT) for _ in range(81)]
    assert [len(it.payload) for it in messages] == [1_000_000] * 80 + [0]
    assert all(it.missed == 0 and began - 1 < it.time < time.time() + 1 for it in messages)


def test_a_slow_reader_of_a_lossy_topic_learns_that_it_missed_messages() -> None:
    with spinglass.open(**isolated(), history_max=4_000_000) as node:
        topic, sent = node.topic("flood"), 150
        topic.set_lossy()
        with topic.subscribe() as slow, topic.subscribe() as detailed:
            flood(topic, sent)
            messages = [slow.next(timeout=HANG_LIMIT)]
            while messages[-1].payload:
                messages.append(slow.next(timeout=HANG_LIMIT))
            # A gap of unknown size counts its packets.
            assert sum(message.missed for message in messages) >= sent + 1 - len(messages) > 0
            loss = next(event for event in detailed.events() if isinstance(event, spinglass.Loss))
            assert (loss.topic, loss.sender) == ("flood", node.id)


def test_events_report_members(node: Node) -> None:
    with node.topic("quiet").subscribe().events() as events:
        # The node starts a subscription in the background, and a member could join before that.
        node.topic("quiet").publish("marker")
        wait(lambda: isinstance(events.next(timeout=HANG_LIMIT), spinglass.Message))
        with spinglass.open(**isolated(node.address)) as other:
            up = spinglass.MemberUp(other.id, other.address, "/")
            wait(lambda: events.next(timeout=HANG_LIMIT), up)
        wait(lambda: events.next(timeout=HANG_LIMIT), spinglass.MemberDown(up.id, "left"))


def test_threads_share_a_subscription_until_it_is_closed(node: Node) -> None:
    topic, received = node.topic("threads"), []
    with ThreadPoolExecutor() as pool, topic.subscribe() as messages:
        readers = [
            pool.submit(lambda: [received.append(m.json()) for m in messages]) for _ in "abc"
        ]
        for number in range(1000):
            topic.publish(json=number)
        wait(lambda: len(received), 1000)
    assert [reader.exception() for reader in readers] == [None] * 3
    assert sorted(received) == list(range(1000))


def test_a_pattern_beyond_the_limit_is_an_error() -> None:
    with spinglass.open(**isolated()) as node:
        subscriptions = [node.topic(f"{number}/+").subscribe() for number in range(65)]
        with pytest.raises(spinglass.Error, match="64 other patterns"):
            subscriptions[-1].next(timeout=HANG_LIMIT)
