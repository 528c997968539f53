"""Holds a lock until it is lost."""

import spinglass.sync as spinglass

with spinglass.open(seeds=[], region="/") as node:
    try:
        with node.store.lock("a") as lock:
            print("held:", lock.held)
            lock.wait_lost()
            print("held:", lock.held)
    except spinglass.LockLost:
        print("LockLost")
