"""Values as users have them: numpy's types, header names of HTTP, and subjects of NATS."""

import numpy as np
import pytest

from spinglass.sync import Node
from support import HANG_LIMIT


def test_numpy_values_are_payloads_json_and_headers(node: Node) -> None:
    topic, matrix = node.topic("numpy"), np.arange(4, dtype="u1").reshape(2, 2).T
    with topic.subscribe() as messages:
        headers = {"Content-Type": "raw", "mean": np.float32(1.5), "row": matrix[0]}
        topic.publish(matrix, headers=headers)
        topic.publish(json={"matrix": matrix, "any": matrix.any()})
        raw, encoded = (messages.next(timeout=HANG_LIMIT) for _ in range(2))
    assert raw.payload == bytes([0, 2, 1, 3])
    assert raw.headers == {"content_type": "raw", "mean": 1.5, "row": [0, 2]}
    assert encoded.json() == {"matrix": [[0, 2], [1, 3]], "any": True}
    with pytest.raises(TypeError, match="json="):
        topic.publish(np.array(["a", None]))


def test_the_members_of_a_json_item_are_fields_if_they_fit(node: Node) -> None:
    node.items.put("boats", "a", json={"speed": 20, "crew": ["x"], "not a name": 1}, ttl=600)
    node.items.put("boats", "b", json={"log": "x" * 40_000}, ttl=600)
    found = node.items.query("boats", where="speed > 10 OR key = 'b'", timeout=HANG_LIMIT)
    assert [item.fields for item in found] == [{"speed": 20}, {}]


def test_a_nats_subject_gets_a_hint(node: Node) -> None:
    with pytest.warns(UserWarning, match=r"'orders/\+'") as caught:
        node.topic("orders.*")
    assert caught[0].filename == __file__
