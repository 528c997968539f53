"""Publishes, and exits without closing its node."""

import sys

import spinglass.sync as spinglass

topic = spinglass.open(seeds=[sys.argv[1]], region="/", timeout=60).topic("last")
for number in range(1000):
    topic.publish(json=number)
