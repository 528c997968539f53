"""Forks while a node holds a lock. The child leaves through the parent's `with` blocks."""

import os
import sys
import warnings
from math import inf

import spinglass.sync as spinglass

warnings.filterwarnings("ignore", ".*fork", DeprecationWarning)

with (
    spinglass.open(seeds=[], region="/") as node,
    node.topic("a").subscribe() as messages,
    node.store.lock("a") as lock,
):
    address, topic = node.address, node.topic("a")
    if os.fork() == 0:
        for call in topic.publish, node.members, node.store.list, messages.__next__:
            try:
                call()
                sys.exit(f"{call} worked in the child")
            except spinglass.Closed as error:
                assert "fork" in str(error)
        assert not lock.held
        with spinglass.open(seeds=[address], region="/", timeout=inf) as own:
            own.topic("a").publish("from the child")
        sys.exit()
    assert os.wait()[1] == 0
    print(messages.next(timeout=inf).text())
