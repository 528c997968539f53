"""The guard through restarts and reloads. Usage, as root: recovery.py PROGRAM [CASE...]"""

import json
import re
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


def restart(machines: list[Machine]) -> None:
    for machine in machines:
        machine.start_agent(new_key=False)
        machine.start_guard()


def cut_power(*machines: Machine) -> None:
    for machine in machines:
        kill_guard(machine)
        kill_agent(machine)
        machine.nft("flush ruleset")


def bans_and_pardons_outlive_the_whole_fleet(operator: Machine, other: Machine) -> None:
    clients = [f"198.18.7.{number}" for number in (1, 2, 3, 4)]
    manual, detected, pardoned, pardoned_offline = clients
    other.pipe([pardoned, detected] * 10)
    for client in (manual, pardoned_offline):
        operator.ask(f"guard ban {client}")
    for client in clients:
        wait_for_all([other], client)
    operator.ask(f"guard pardon {pardoned}")
    wait_for_all([other], pardoned, refused=False)
    given = orders(operator, pardoned)
    wait(lambda: pardoned in Path(f"{other.name}.state.guard.pardons").read_text())
    wait(lambda: has_saved_failures(other, detected))
    kill_agent(operator)
    assert not operator.ask(f"guard pardon {pardoned_offline}")["published"]
    cut_power(operator, other)

    # The failures are back before the machine that has pardoned them.
    restart([other])
    wait(lambda: detected in other.bans())
    assert failures(other, pardoned) == 10 and pardoned not in other.bans()
    restart([operator])
    wait_for_all([operator, other], manual)
    assert pardoned_offline not in operator.bans()
    wait(lambda: len(orders(other, pardoned_offline)), 2)
    wait(lambda: [it for it in clients if it in other.bans()], [manual, detected])
    assert orders(other, pardoned) == given


def has_saved_failures(machine: Machine, client: str) -> bool:
    saved = Path(f"{machine.name}.state.items").read_bytes()
    record = re.escape(f" {client} ".encode()) + rb'[^{]*(\{"failures_ms":[^}]*\})'
    payloads = [json.loads(payload) for payload in re.findall(record, saved)]
    return any(len(payload["failures_ms"]) == 10 for payload in payloads)


def paths_in_settings_start_at_their_file(machine: Machine, _: Machine) -> None:
    in_file, by_command = "198.18.8.1", "198.18.8.2"
    settings = Path("elsewhere/guard.toml")
    settings.parent.mkdir()
    settings.write_text(
        '[guard.file]\nfile = "file.log"\npattern = "address"\n'
        '[guard.command]\ncommand = "tail -f command.log"\npattern = "address"\n'
    )
    logs = {in_file: settings.with_name("file.log"), by_command: settings.with_name("command.log")}
    for path in logs.values():
        path.touch()
    kill_guard(machine)
    machine.guard = machine.spawn("guard", f"./spinglass guard --config {settings}", is_daemon=True)

    def is_counted(client: str) -> bool:
        # Lines from before the guard has opened its source do not count.
        with logs[client].open("a") as file:
            file.write(f"{client}\n")
        return failures(machine, client) > 0

    wait(lambda: is_counted(in_file))
    wait(lambda: is_counted(by_command))
    kill_guard(machine)
    machine.start_guard()


def an_isolated_restart_keeps_evidence(other: Machine, machine: Machine) -> None:
    client = "198.18.6.1"
    machine.pipe([client] * 4)
    wait(lambda: failures(other, client), 4)
    kill_guard(machine)
    kill_agent(machine)
    # Without its file, only the other machine has the earlier failures.
    Path(f"{machine.name}.state.items").unlink(missing_ok=True)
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
    bans_and_pardons_outlive_the_whole_fleet,
    paths_in_settings_start_at_their_file,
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
