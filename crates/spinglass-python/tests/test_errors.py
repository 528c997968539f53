"""Bad input, and failures to start."""

import socket
from collections.abc import Callable
from datetime import datetime

import pytest

import spinglass as async_api
import spinglass.sync as spinglass
from spinglass.sync import InvalidArgument, Node, TooLarge
from support import isolated


@pytest.mark.parametrize(
    ("call", "error", "text"),
    [
        (lambda n: n.topic("a/#/b"), InvalidArgument, "invalid pattern"),
        (lambda n: n.topic("a/#").publish(), InvalidArgument, "single topic"),
        (lambda n: n.topic("a").publish({}), TypeError, "json="),
        (lambda n: n.topic("a").publish("", json=1), InvalidArgument, "not both"),
        (lambda n: n.topic("a").publish(json=float("nan")), InvalidArgument, "JSON"),
        (lambda n: n.topic("a").publish(bytes(17 << 20)), TooLarge, "bytes"),
        (lambda n: n.topic("a").publish(headers={"a b": 1}), InvalidArgument, "a b"),
        (lambda n: n.topic("a").publish(timeout=-1), InvalidArgument, "timeout"),
        (lambda n: n.topic("a").subscribe(share=2), InvalidArgument, "between 0"),
        (lambda n: n.topic("a").subscribe(where="a >"), InvalidArgument, "column 4"),
        (lambda n: n.topic("a").subscribe(filter="a"), TypeError, "filter"),
        (lambda n: n.set_attributes({"a": {}}), TypeError, "not dict"),
        (lambda n: n.set_attributes({"a": 2**63}), InvalidArgument, "64 bits"),
        (lambda n: n.set_attributes({"a": [[[[[1]]]]]}), InvalidArgument, "nest"),
        (lambda n: n.set_attributes({"a": datetime.now()}), InvalidArgument, "time zone"),
        (lambda n: n.set_attributes({"a": "x" * 2000}), TooLarge, "limit"),
        (lambda n: n.query("DROP hosts"), InvalidArgument, "SELECT"),
        (lambda n: n.items.put("a", "b", ttl=float("nan")), InvalidArgument, "duration"),
        (lambda n: n.items.put("a", "b", ttl=float("inf")), InvalidArgument, "TTL"),
        (lambda n: n.store.set("", "a"), InvalidArgument, "key"),
        (lambda n: n.store.set("a", ttl=0), InvalidArgument, "ttl"),
        (lambda n: n.store.set("a", if_revision=-1), InvalidArgument, "revision"),
        (lambda n: n.services.offer("a", 70000), InvalidArgument, "65535"),
        (lambda n: n.services.offer("a", 1, tags="v2"), TypeError, "list"),
        (lambda n: n.services.offer("a", 1).report("fine"), InvalidArgument, "passing"),
        (lambda n: n.wait_for_members(2, timeout=0), spinglass.Timeout, "1 of 2"),
        (lambda n: spinglass.open(seeds=n.address), TypeError, "list"),
        (lambda n: spinglass.open(**isolated("a b")), InvalidArgument, "invalid seed"),
        (lambda n: spinglass.open(bind="here"), InvalidArgument, "IP address"),
        (lambda n: spinglass.open(bind=n.address, **isolated()), spinglass.Error, "in use"),
        (lambda n: spinglass.open(group_key="no.key", **isolated()), spinglass.Error, "no.key"),
    ],
)
def test_bad_input_is_explained(
    node: Node, call: Callable[[Node], object], error: type[Exception], text: str
) -> None:
    with pytest.raises(error, match=text):
        call(node)


def test_a_silent_seed_is_named() -> None:
    with socket.socket(type=socket.SOCK_DGRAM) as silent:
        silent.bind(("127.0.0.1", 0))
        seed = f"127.0.0.1:{silent.getsockname()[1]}"
        with pytest.raises(spinglass.NotJoined, match=seed):
            spinglass.open(seeds=[seed], region="/", timeout=1)


def test_a_panic_becomes_an_exception(node: Node) -> None:
    with pytest.raises(spinglass.InternalError, match="requested by a test"):
        node._native.panic().poll()
    assert node.members()


def test_both_modules_have_the_same_names() -> None:
    assert spinglass.__all__ == async_api.__all__
