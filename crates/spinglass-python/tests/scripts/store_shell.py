"""Joins by the given seeds, prints its address, and evaluates each line of its input."""

import sys

import spinglass.sync as spinglass

with spinglass.open(seeds=sys.argv[1:], region="/") as node:
    print(node.address)
    for line in sys.stdin:
        try:
            print(eval(line, {"store": node.store}))
        except spinglass.Error as error:
            print(error)
