"""The guard's safety properties on three machines. Usage, as root: safety.py PROGRAM"""

import json
import sys
from pathlib import Path

from testbed import (
    ALLOWED,
    HANG_LIMIT,
    OPEN_PORT,
    Machine,
    run,
    testbed,
    wait,
    wait_for_all,
)

CLIENT, VICTIM, LOCAL, ORDERED, UNAUTHORIZED = (f"198.18.0.{it}" for it in range(1, 6))
UNIT = Path(__file__).resolve().parents[4] / "deploy/spinglass-guard.service"


def only_the_client_is_banned(operator: Machine, second: Machine, reporting: Machine) -> None:
    second.pipe([LOCAL] * 1000)
    second.ask(f"guard ban {UNAUTHORIZED}")
    operator.ask(f"guard ban {ALLOWED}")
    for machine, times in [(operator, 3), (second, 3), (reporting, 4)]:
        machine.pipe([ALLOWED] * 20 + [f"2001:db8:1::{it + 2}" for it in range(times)])
        machine.fail_login(CLIENT, times, f"mallory from {VICTIM} port 22 ssh2")
    for client in (CLIENT, "2001:db8:1::1"):
        wait_for_all([operator, second], client)
    for client in (LOCAL, UNAUTHORIZED):
        wait_for_all([second], client)
    operator.wait_for_line("guard.log", "not in `operators`")
    wait(lambda: operator.ask(f"guard why {LOCAL}")["failures_ms"])
    wait(lambda: set(operator.bans()), {CLIENT, "2001:db8:1::/64"})
    for client in (ALLOWED, VICTIM, LOCAL, UNAUTHORIZED, "2001:db8:2::1"):
        assert not operator.refuses(client), client
    assert operator.refuses(CLIENT, 22)
    assert not operator.refuses(CLIENT, OPEN_PORT)
    why = operator.ask(f"guard why {CLIENT}")
    assert [len(times) for times in why["failures_ms"]["ssh"].values()] == [3, 3, 4], why
    assert why["bans"][0]["enforced"], why


def the_default_only_reports(machine: Machine) -> None:
    wait(lambda: CLIENT in machine.bans())
    assert not machine.bans()[CLIENT]["enforced"]
    assert not machine.refuses(CLIENT)
    assert machine.nft("list ruleset") == ""


def a_second_guard_is_refused(machine: Machine) -> None:
    twin = machine.spawn("twin", f"./spinglass guard --config {machine.name}.toml")
    assert twin.wait(HANG_LIMIT) == 1
    machine.wait_for_line("twin.log", "already has a guard")
    assert machine.refuses(CLIENT)


def restarts_count_nothing_twice(machine: Machine) -> None:
    machine.guard.terminate()
    assert machine.guard.wait() == 0
    machine.start_guard()
    wait_for_all([machine], CLIENT)
    machine.agent.process.kill()
    machine.wait_for_line("guard.log", "no connection")
    assert machine.refuses(CLIENT)
    machine.start_agent()
    machine.wait_for_line("guard.log", "resolved: no connection")
    wait(lambda: machine.ask(f"guard why {CLIENT}")["complete"], pause=0.5)
    wait(lambda: CLIENT in machine.bans())
    ban = machine.bans()[CLIENT]
    assert (ban["failures"], ban["machines"]) == (10, 3), ban


def an_ended_source_raises_an_alarm(machine: Machine) -> None:
    def has_alarm() -> bool:
        machine.spawn("status", "./spinglass status --json").wait(HANG_LIMIT)
        return "standard input has ended" in Path(f"{machine.name}.status.log").read_text()

    assert machine.guard.stdin
    machine.guard.stdin.close()
    wait(has_alarm, pause=0.3)


def bans_expire_without_the_guard(operator: Machine, machine: Machine) -> None:
    operator.ask(f"guard ban {ORDERED} --for 7d")
    wait_for_all([machine], ORDERED)
    operator.ask(f"guard ban {ORDERED} --for 2s")

    def is_shortened() -> bool:
        listing = run(f"{machine.inside} nft -j list set inet spinglass_guard v4_ssh")
        elements = [it["elem"] for it in json.loads(listing)["nftables"][1]["set"]["elem"]]
        return all(it["timeout"] <= 3600 for it in elements)

    wait(is_shortened)
    machine.guard.kill()
    wait_for_all([machine], ORDERED, refused=False)
    assert machine.refuses(LOCAL)


def systemd_takes_the_unit() -> None:
    Path(UNIT.name).write_text(UNIT.read_text().replace("/usr/bin/", "/run/guard/"))
    assert UNIT.name not in run("sh -c", f"systemd-analyze verify --man=no ./{UNIT.name} 2>&1")


def main() -> None:
    with testbed(sys.argv[1], 3) as machines:
        operator, second, reporting = machines
        operator.nft("add table inet other; add set inet other v4_ssh { type ipv4_addr; }")
        foreign_rules = operator.nft("list ruleset")
        for machine in machines:
            machine.start_guard(enforce=machine is not reporting)
        only_the_client_is_banned(*machines)
        the_default_only_reports(reporting)
        a_second_guard_is_refused(operator)
        second.nft("flush ruleset")
        restarts_count_nothing_twice(reporting)
        wait_for_all([second], CLIENT)
        operator.ask(f"guard pardon {CLIENT}")
        wait_for_all(machines, CLIENT, refused=False)
        an_ended_source_raises_an_alarm(operator)
        bans_expire_without_the_guard(operator, second)
        operator.guard.terminate()
        operator.guard.wait()
        assert operator.nft("list ruleset") == foreign_rules
        systemd_takes_the_unit()


if __name__ == "__main__":
    main()
