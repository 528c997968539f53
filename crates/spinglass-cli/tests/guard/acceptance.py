"""Measures the guard on 16 machines, beside fail2ban and CrowdSec. It needs root."""

import argparse
import ipaddress
import multiprocessing
import os
import socket
import statistics
import sys
import time
from pathlib import Path

import peers
from testbed import ALLOWED, Machine, run, testbed, wait, wait_for_all

CLIENTS = map(str, ipaddress.ip_network("198.18.0.0/17").hosts())
FAULTS = "add table ip faults; add chain ip faults input { type filter hook input priority 0; }"
FLOOD_RATE = 50_000
UDP_SEGMENT = 103
missed: list[str] = []


def report(what: str, value: float, limit: float, unit: str = "s") -> None:
    print(f"{what}: {value:.2f} {unit} (target {limit} {unit})")
    if value > limit:
        missed.append(what)


def drop(machines: list[Machine], condition: str | None) -> None:
    """Makes these machines drop the datagrams that match, or none."""
    rule = f"add rule ip faults input ip protocol udp {condition} drop" if condition else ""
    for machine in machines:
        machine.nft(f"{FAULTS}; flush table ip faults; {rule}")


def guess(machines: list[Machine], client: str, first: int = 0) -> float:
    """Fails twice at five machines. Returns the time from the last failure until all refuse."""
    times = [machines[(first + it) % len(machines)].fail_login(client, 2) for it in range(5)]
    wait_for_all(machines, client)
    seconds = time.monotonic() - times[-1]
    assert all(machine.refuses(client, 22) for machine in machines)
    return seconds


def measure(what: str, machines: list[Machine], runs: int, limit: float) -> None:
    times = sorted(guess(machines, next(CLIENTS), first) for first in range(runs))
    median, timely = statistics.median(times), sum(it <= limit for it in times)
    print(f"{what}: {timely} of {runs} in time, median {median:.2f} s, worst {times[-1]:.2f} s")
    report(f"{what}, 99th percentile", times[-1 - runs // 100], limit)


def compare(machines: list[Machine], options: argparse.Namespace) -> None:
    """The guards allow this client, so that the others see all 32 failures."""
    peers.start_fail2ban(machines)
    for machine in machines:
        machine.fail_login(ALLOWED, 2)
    for logs in [machines[:1], machines] if options.crowdsec else []:
        print(f"CrowdSec on {len(logs)} logs:", peers.crowdsec_alerts(options.crowdsec, logs))
    control = next(CLIENTS)
    machines[0].fail_login(control, 5)
    wait(lambda: peers.fail2ban_bans(control, 5))
    print(f"fail2ban: {peers.fail2ban_bans(ALLOWED, 32)} bans after 32 failures")
    run(f"{peers.FAIL2BAN} stop")
    assert not any(machine.refuses(ALLOWED) for machine in machines)


def clean(machines: list[Machine], options: argparse.Namespace) -> None:
    lone, victim = next(CLIENTS), next(CLIENTS)
    machines[0].pipe([lone] * 1000)
    for machine in machines:
        machine.fail_login(ALLOWED, 1, f"x from {victim} port 22 ssh2")
    measure("no loss", machines, options.runs, 1)
    assert [it for it in machines if it.refuses(lone)] == machines[:1]
    assert not any(it.refuses(victim) or it.refuses(ALLOWED) for it in machines)


def loss(machines: list[Machine], options: argparse.Namespace) -> None:
    drop(machines, "numgen random mod 100 < 20")
    measure("20 % loss", machines, options.runs, 2)
    drop(machines, None)


def send_garbage(addresses: list[str]) -> None:
    """Sends random datagrams of 400 bytes, 50 at a time, for at most ten minutes."""
    sender, start = socket.socket(type=socket.SOCK_DGRAM), time.monotonic()
    sender.setsockopt(socket.SOL_UDP, UDP_SEGMENT, 400)
    garbage = os.urandom(50 * 400)
    for sent in range(0, 600 * FLOOD_RATE, 50):
        time.sleep(max(0, start + sent / FLOOD_RATE - time.monotonic()))
        for address in addresses:
            sender.sendto(garbage, (address, 7700))


def flood(machines: list[Machine], options: argparse.Namespace) -> None:
    addresses = [machine.v4 for machine in machines[-3:]]
    sender = multiprocessing.get_context("fork").Process(target=send_garbage, args=[addresses])
    sender.daemon = True
    sender.start()
    measure("three agents flooded", machines, options.runs, 2)
    assert sender.is_alive()
    sender.kill()


def orders(machines: list[Machine], _: argparse.Namespace) -> None:
    guess(machines, client := next(CLIENTS))
    start = time.monotonic()
    machines[0].ask(f"guard pardon {client}")
    wait_for_all(machines, client, refused=False)
    report("pardon", time.monotonic() - start, 2)
    end = time.monotonic() + 4
    machines[0].ask(f"guard ban {client} --for 4s")
    wait_for_all(machines, client)
    wait_for_all(machines, client, refused=False)
    report("expiry", time.monotonic() - end, 2)


def partition(machines: list[Machine], _: argparse.Namespace) -> None:
    left, right, clients = machines[:8], machines[8:], [next(CLIENTS), next(CLIENTS)]
    drop(left, f"ip saddr > {left[-1].v4}")
    drop(right, f"ip saddr <= {left[-1].v4}")
    time.sleep(20)
    print(f"each side bans: {max(guess(left, clients[0]), guess(right, clients[1])):.2f} s")
    assert not left[0].refuses(clients[1]) and not right[0].refuses(clients[0])
    start = time.monotonic()
    drop(machines, None)
    for client in clients:
        wait_for_all(machines, client)
    report("agreement after healing", time.monotonic() - start, 30)


def restart(machines: list[Machine], _: argparse.Namespace) -> None:
    guess(machines, next(CLIENTS))
    machine = machines[4]
    bans = machine.bans()
    for process in (machine.guard, machine.agent.process):
        process.kill()
        process.wait()
    machine.nft("flush ruleset")
    start = time.monotonic()
    machine.start_agent()
    machine.start_guard()
    for client in bans:
        wait_for_all([machine], client)
    report(f"{len(bans)} bans after a restart", time.monotonic() - start, 10)


def memory(machines: list[Machine], _: argparse.Namespace) -> None:
    machine, last = machines[0], next(CLIENTS)
    addresses = [f"2001:db8:{16 + (it >> 16):x}:{it & 0xFFFF:x}::1" for it in range(100_000)]
    machine.pipe(addresses + [last] * 10)
    wait_for_all([machine], last)
    machine.wait_for_line("guard.log", "too many addresses")
    guess(machines, next(CLIENTS))
    peak = Path(f"/proc/{machine.guard.pid}/status").read_text().split("VmHWM:")[1].split()[0]
    report("peak memory with 100,000 addresses", int(peak) * 1024 / 1e6, 50, "MB")


def main() -> None:
    steps = [compare, clean, loss, flood, orders, partition, restart, memory]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the program spinglass")
    parser.add_argument("--runs", type=int, default=100, help="clients for each measurement")
    parser.add_argument("--only", nargs="+", choices=[step.__name__ for step in steps])
    parser.add_argument(
        "--crowdsec", type=lambda it: Path(it).resolve(), help="its package, unpacked by dpkg -x"
    )
    options = parser.parse_args()
    with testbed(options.program, 16) as machines:
        for machine in machines:
            machine.start_guard()
        print(f"first ban after the start: {guess(machines, next(CLIENTS)):.2f} s")
        for machine in machines:
            os.truncate(f"{machine.name}.auth", 0)
        for step in steps:
            if step.__name__ in (options.only or [step.__name__]):
                step(machines, options)
    sys.exit(f"missed: {missed}" if missed else 0)


if __name__ == "__main__":
    main()
