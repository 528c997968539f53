"""Attributes, queries, items and services."""

import pytest

import spinglass.sync as spinglass
from spinglass.sync import Node
from support import HANG_LIMIT, wait


def test_a_query_finds_attributes(node: Node, peer: Node) -> None:
    assert {member.id for member in peer.members()} == {node.id, peer.id}
    node.set_attributes({"gpus": 2})
    sql = "SELECT id, gpus, rack FROM hosts WHERE gpus > 1"
    rows = wait(lambda: peer.query(sql, timeout=HANG_LIMIT))
    assert rows == [{"id": "first", "gpus": 2, "rack": None}]
    assert rows.complete
    assert node.attributes()["gpus"] == 2
    node.set_attributes({"gpus": None})
    assert "gpus" not in node.attributes()


def test_items_are_queried_and_watched(node: Node, peer: Node) -> None:
    node.items.put("ships", "slow", fields={"knots": 2}, ttl=600)
    node.items.put("ships", "fast", json=[1], fields={"knots": 20}, ttl=600)
    (item,) = wait(lambda: peer.items.query("ships", where="knots > 10"))
    assert (item.topic, item.key, item.json(), item.publisher) == ("ships", "fast", [1], node.id)
    assert item.expires - item.updated == pytest.approx(600)
    with peer.items.watch("ships", where="knots > 10") as watch:
        changes = (event for event in watch if event.item)
        assert next(changes) == spinglass.ItemEvent("entered", item)
        wait(lambda: watch.next(timeout=HANG_LIMIT).kind, "synced")
        node.items.put("ships", "fast", fields={"knots": 21}, ttl=600)
        assert next(changes).kind == "changed"
        assert node.items.delete("ships", "fast")
        assert next(changes).kind == "left"


def test_a_service_comes_fails_and_goes(node: Node, peer: Node) -> None:
    with node.services.offer("web", 8080, tags=["v2"], weight=7) as offer:
        assert wait(lambda: peer.services.pick("v2.web")) == spinglass.Instance(
            "web", "127.0.0.1", 8080, ["v2"], 7, "passing", "", "first", "/"
        )
        offer.report("failing", "full")
        wait(lambda: peer.services.find("web")[0].reason, "full")
        assert peer.services.pick("web") is None
    wait(lambda: peer.services.find("web"), [])


def test_an_offer_needs_no_reference(node: Node) -> None:
    node.services.offer("db", 5432)
    with pytest.raises(spinglass.Conflict):
        node.services.offer("db", 5432)
