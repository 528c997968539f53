"""The guard through restarts and reloads. Usage, as root: recovery.py PROGRAM [CASE...]"""

import sys
from pathlib import Path

from testbed import ALLOWED, HANG_LIMIT, Machine, run, testbed, wait, wait_for_all

MANUAL = Path(__file__).resolve().parents[4] / "docs/guides/guard.md"


def lines(client: str, count: int) -> str:
    return "".join(f"Failed password for a from {client} port {it} ssh2\n" for it in range(count))


def log(machine: Machine, text: str) -> None:
    with open(f"{machine.name}.auth", "a") as file:
        file.write(text)


def failures(machine: Machine, client: str) -> int:
    rules = machine.ask(f"guard why {client}")["failures_ms"]
    return sum(len(times) for rule in rules.values() for times in rule.values())


def orders(machine: Machine, client: str) -> list[object]:
    return machine.ask(f"guard why {client}")["orders"]


def kill_agent(machine: Machine) -> None:
    machine.agent.process.kill()
    machine.agent.process.wait()


def kill_guard(machine: Machine) -> None:
    machine.guard.kill()
    machine.guard.wait()


def a_trimmed_log_counts_once(machine: Machine, _: Machine) -> None:
    client, later = "198.18.1.1", "198.18.1.2"
    log(machine, lines(client, 6))
    wait(lambda: failures(machine, client), 6)
    Path(f"{machine.name}.auth").write_text(lines(client, 6) + lines(later, 1))
    wait(lambda: failures(machine, later), 1)
    assert failures(machine, client) == 6


def the_line_after_a_hole_counts(machine: Machine, _: Machine) -> None:
    client = "198.18.2.1"
    Path(f"{machine.name}.auth").write_text("\0" * 20_000 + lines(client, 1))
    wait(lambda: failures(machine, client), 1)


def banning_an_allowed_address_warns(machine: Machine, _: Machine) -> None:
    assert machine.spawn("ban", f"./spinglass guard ban {ALLOWED}").wait(HANG_LIMIT) == 0
    machine.wait_for_line("ban.log", "allow list")


def a_restored_ruleset_is_repaired(machine: Machine, _: Machine) -> None:
    old, new = "198.18.3.1", "198.18.3.2"
    machine.ask(f"guard ban {old}")
    wait_for_all([machine], old)
    Path("saved.nft").write_text("flush ruleset\n" + machine.nft("list ruleset"))
    machine.ask(f"guard pardon {old}")
    machine.ask(f"guard ban {new}")
    wait_for_all([machine], new)
    run(f"{machine.inside} nft -f saved.nft")
    wait_for_all([machine], new)
    wait_for_all([machine], old, refused=False)


def orders_outlive_all_agents(operator: Machine, other: Machine) -> None:
    clients = pardoned, banned = "198.18.4.1", "198.18.4.2"
    operator.ask(f"guard pardon {pardoned}")
    operator.ask(f"guard ban {banned}")
    wait_for_all([operator, other], banned)
    given = [orders(operator, it) for it in clients]
    for action in (kill_agent, Machine.start_agent):
        action(operator)
        action(other)
    for machine in (operator, other):
        machine.wait_for_line("agent.log", "commands at")
    wait(lambda: [orders(other, it) for it in clients], given)


def a_pardon_needs_no_agent(operator: Machine, other: Machine) -> None:
    client = "198.18.5.1"
    operator.ask(f"guard ban {client}")
    wait_for_all([operator, other], client)
    kill_agent(operator)
    assert not operator.ask(f"guard pardon {client}")["published"]
    wait_for_all([operator], client, refused=False)
    operator.start_agent()
    wait_for_all([other], client, refused=False)


def an_isolated_restart_keeps_evidence(other: Machine, machine: Machine) -> None:
    client = "198.18.6.1"
    machine.pipe([client] * 4)
    wait(lambda: failures(other, client), 4)
    kill_guard(machine)
    kill_agent(machine)
    run(f"ip link set {machine.name} nomaster")
    machine.start_agent(new_key=False)
    machine.start_guard()
    machine.pipe([client])
    wait(lambda: failures(machine, client), 1)
    run(f"ip link set {machine.name} master hub")
    wait(lambda: failures(other, client), 5)


def a_reporting_guard_deletes_a_leftover_table(machine: Machine, _: Machine) -> None:
    kill_guard(machine)
    machine.start_guard(enforce=False)
    assert machine.nft("list ruleset") == ""


def the_manuals_rules_allow_a_local_pardon(*_: Machine) -> None:
    rules = next(it for it in MANUAL.read_text().split("```") if "[[rule]]" in it)
    Path("policy.toml").write_text(rules.removeprefix("toml"))
    check = "./spinglass policy check --policy policy.toml --who spiffe://example.org/lab/m2"
    run(check, "--action", "publish guard/orders")


CASES = [
    the_manuals_rules_allow_a_local_pardon,
    banning_an_allowed_address_warns,
    a_trimmed_log_counts_once,
    the_line_after_a_hole_counts,
    a_restored_ruleset_is_repaired,
    orders_outlive_all_agents,
    a_pardon_needs_no_agent,
    an_isolated_restart_keeps_evidence,
    a_reporting_guard_deletes_a_leftover_table,
]


def main() -> None:
    with testbed(sys.argv[1], 2) as machines:
        for machine in machines:
            machine.start_guard()
        for case in [globals()[name] for name in sys.argv[2:]] or CASES:
            case(*machines)


if __name__ == "__main__":
    main()
