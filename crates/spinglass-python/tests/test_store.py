"""Keys, watches and locks."""

import signal
import time

import pytest

import spinglass.sync as spinglass
from spinglass.sync import Entry, Node, StoreEvent
from support import HANG_LIMIT, isolated, script, wait


def test_keys_and_revisions(node: Node, peer: Node) -> None:
    revision = node.store.set("keys/a", "1", if_revision=0)
    assert peer.store.get("keys/a") == Entry(b"1", revision)
    assert peer.store.list("keys/") == {"keys/a": Entry(b"1", revision)}
    with pytest.raises(spinglass.Conflict):
        peer.store.set("keys/a", "2", if_revision=0)
    with pytest.raises(spinglass.Conflict):
        peer.store.delete("keys/a", if_revision=revision + 1)
    assert [peer.store.delete("keys/a") for _ in range(2)] == [True, False]
    assert node.store.get("keys/a") is None


def test_a_watch_sees_a_snapshot_a_change_and_an_expiry(node: Node, peer: Node) -> None:
    first = node.store.set("watch/a", "1")
    with peer.store.watch("watch/") as watch:
        snapshot = watch.next(timeout=HANG_LIMIT)
        assert (snapshot.is_snapshot, snapshot.entries) == (True, {"watch/a": Entry(b"1", first)})
        second = node.store.set("watch/b", "2", ttl=0.5)
        change = StoreEvent(second, False, {"watch/b": Entry(b"2", second)})
        assert watch.next(timeout=HANG_LIMIT) == change
        assert watch.next(timeout=HANG_LIMIT).entries == {"watch/b": None}
    with node.store.watch("watch/", after=first) as resumed:
        assert resumed.next(timeout=HANG_LIMIT) == change


def test_a_lock_has_one_holder(node: Node, peer: Node) -> None:
    with node.store.lock("one") as first:
        with pytest.raises(spinglass.Busy):
            peer.store.lock("one", wait=False)
        with pytest.raises(spinglass.Timeout):
            peer.store.lock("one", timeout=0.2)
        with pytest.raises(spinglass.Timeout):
            first.wait_lost(timeout=0.1)
        first.check()
    assert not first.held
    with peer.store.lock("one", timeout=HANG_LIMIT) as second:
        assert second.fence > first.fence


def test_a_lease_is_checked_against_its_range(node: Node) -> None:
    with node.store.lock("long", lease=30) as lock:
        lock.check()
    for lease in [0, 9.5, 61]:
        with pytest.raises(spinglass.InvalidArgument, match="10 to 60 s"):
            node.store.lock("long", lease=lease)


def test_a_paused_holder_learns_of_the_loss() -> None:
    with script("hold_lock.py") as holder:
        assert holder.line() == "held: True"
        holder.send_signal(signal.SIGSTOP)
        time.sleep(6.5)  # A holder relies on its lease for 6 seconds.
        holder.send_signal(signal.SIGCONT)
        assert holder.finish() == "held: False\nLockLost\n"


def test_a_lost_lock_does_not_hide_another_exception() -> None:
    node = spinglass.open(**isolated())
    with pytest.raises(KeyError, match="LockLost"), node.store.lock("a") as lock:
        node.close()
        wait(lambda: not lock.held)
        raise KeyError
