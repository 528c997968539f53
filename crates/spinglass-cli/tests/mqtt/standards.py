"""Checks the normative statements of MQTT 3.1.1 and 5, at one agent and across two."""

import importlib
import re
from functools import partial

import accounts
from conformance.case import TESTS, Case, expand
from packets import V3, V5, VERSIONS
from runner import HERE, MANUAL, equal, isolate, run_all
from testbed import Mosquitto, Network

TOTALS = {V3: 141, V5: 251}


def every_statement_has_a_test_or_a_line():
    lines = (HERE / "conformance/statements.txt").read_text().splitlines()
    rows = [line.split(maxsplit=2) for line in lines if line and not line.startswith("#")]
    page = (MANUAL / "mqtt-conformance.md").read_text()
    for version, name in VERSIONS.items():
        ids = {"server": [], "client": []}
        for _, side, numbers in (row for row in rows if row[0] == name):
            ids[side] += expand(numbers)
        both, server = ids["server"] + ids["client"], set(ids["server"])
        equal((len(both), len(set(both))), (TOTALS[version], TOTALS[version]))
        tested = {it for test in TESTS if test.version == version for it in test.statements}
        cells = re.findall(rf"(?m)^\| {re.escape(name)} \| (MQTT-[^|]+)\|", page)
        listed = set(re.findall(r"MQTT-([\d.]+-\d+)", " ".join(cells)))
        equal(sorted(server - tested - listed), [])
        equal(sorted((tested | listed) - server), [])
        counts = [len(it) for it in (both, ids["client"], tested - listed, listed)]
        row = f"| {name} | {' | '.join(map(str, counts))} |"
        assert row in page, f"the manual lacks the row {row}"


def main():
    for module in sorted((HERE / "conformance").glob("*.py")):
        importlib.import_module(f"conformance.{module.stem}")
    cases = ["coverage", *(test.name for test in TESTS)]
    arguments = isolate(__doc__, cases, mosquitto="test mosquitto instead, to check the tests")
    accounts.write()
    with Network() as network:
        if arguments.mosquitto:
            broker = network.add(Mosquitto, accounts.ADMIN).start(accounts.MOSQUITTO)
            layouts = {"mosquitto": (broker, broker)}
        else:
            first, second = network.fleet(2, accounts.AGENT, accounts.ADMIN)
            layouts = {"one agent": (first, first), "two agents": (second, first)}
        scenarios = {"coverage": every_statement_has_a_test_or_a_line}
        for test in TESTS:
            for layout, brokers in layouts.items():
                name = f"{test.name}, {VERSIONS[test.version]}, {layout}"
                name += f" [{' '.join(test.statements)}]"
                scenarios[name] = partial(Case(test.version, *brokers).run, test.function)
        run_all(scenarios, arguments, workers=16)


if __name__ == "__main__":
    main()
