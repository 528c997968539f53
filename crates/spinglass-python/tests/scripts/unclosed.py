"""Publishes, and exits without closing its node."""

import sys
from math import inf

import spinglass.sync as spinglass

topic = spinglass.open(seeds=[sys.argv[1]], region="/", timeout=inf).topic("last")
for number in range(1000):
    topic.publish(json=number)
