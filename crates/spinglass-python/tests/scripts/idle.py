"""Waits on a silent topic until Ctrl-C, or until a signal handler closes the node."""

import signal
import threading

import spinglass.sync as spinglass

with spinglass.open(seeds=[], region="/") as node, node.topic("silent").subscribe() as messages:
    signal.signal(signal.SIGTERM, lambda *_: node.close())
    try:
        threading.Timer(0.1, print, ["waiting"]).start()
        list(messages)
        print("closed")
    except KeyboardInterrupt:
        print("interrupted")
