"""Publishes from a child of multiprocessing that does not close its node."""

import multiprocessing
import os
import sys
from math import inf

import spinglass.sync as spinglass


def publish(seed: str, ending: str) -> None:
    topic = spinglass.open(seeds=[seed], region="/", timeout=inf).topic(ending)
    for number in range(50):
        topic.publish(json=number)
    if ending == "flush":
        topic.flush()
        os._exit(0)


multiprocessing.get_context("fork").Process(target=publish, args=sys.argv[1:]).start()
