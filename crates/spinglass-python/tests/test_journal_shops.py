"""Two shops behind NAT sell into a journal, while processes are killed and links are cut.

`pytest -k shops --selling 300` runs it for five minutes.
"""

import json
import os
import random
import sqlite3
import subprocess
import sys
import threading
import time
from collections import Counter
from contextlib import ExitStack, closing
from pathlib import Path

import pytest

from network import require_namespaces
from support import HANG_LIMIT, PROGRAM, SCRIPTS, Agent, Namespace, connect, run, wait

SERVERS = ["10.8.0.1", "10.8.0.2", "10.8.0.3"]
MASQUERADE = """table ip nat {
    chain out { type nat hook postrouting priority 100; oifname "wan" masquerade; }
}"""


class Site:
    """A machine with an agent, and the switch's port that leads to it."""

    def __init__(self, name: str, machine: Namespace, folder: Path, options: str) -> None:
        self.name, self.machine, self.folder = name, machine, folder
        files = f"--group-key {folder}/group.key --data-dir {folder}/{name}"
        self.options = f"--name {name} --seeds {','.join(SERVERS)} {files} {options}".split()
        self.start()

    def start(self) -> None:
        socket, log = (self.folder / f"{self.name}.{end}" for end in ("sock", "log"))
        self.agent = Agent(self.machine, PROGRAM, socket, self.options, log)

    def kill(self) -> None:
        self.agent.process.kill()
        self.agent.process.wait()


def build(stack: ExitStack, folder: Path) -> tuple[Namespace, list[Site], list[Site]]:
    run("", PROGRAM, "keygen", "--group", folder / "group.key")
    switch, servers, shops = stack.enter_context(Namespace()), [], []
    switch.add_switch("lan")
    for number, address in enumerate(SERVERS):
        machine, name = stack.enter_context(Namespace()), f"server{number}"
        connect(machine.interface("eth0", address), switch.port(name, "lan"))
        options = f"--bind {address} --region /hq --store-role server"
        servers.append(Site(name, machine, folder, options))
    for number in range(2):
        router, machine = stack.enter_context(Namespace()), stack.enter_context(Namespace())
        name, inside = f"shop{number}", f"192.168.{number}"
        connect(router.interface("wan", f"10.8.0.1{number}"), switch.port(name, "lan"))
        connect(router.interface("lan", f"{inside}.1"), machine.interface("eth0", f"{inside}.2"))
        machine.ip(f"route add default via {inside}.1")
        run(f"{router.prefix} tee /proc/sys/net/ipv4/ip_forward", stdin="1")
        run(f"{router.prefix} nft -f -", stdin=MASQUERADE)
        shops.append(Site(name, machine, folder, f"--bind {inside}.2 --region /{name}"))
    return switch, servers, shops


class Till(threading.Thread):
    """Sends batches of sales, and repeats a batch until `send` succeeds."""

    def __init__(self, shop: Site, closing_time: threading.Event) -> None:
        super().__init__(daemon=True)
        self.shop, self.closing_time = shop, closing_time
        self.acknowledged: list[str] = []
        self.send: subprocess.Popen[str] | None = None

    def run(self) -> None:
        while not self.closing_time.is_set():
            first = len(self.acknowledged)
            sales = [f"{self.shop.name}-{number}" for number in range(first, first + 20)]
            command = self.shop.agent.command(f"send --ack quorum --id {sales[0]} sales/new")
            self.send = subprocess.Popen(command, stdin=subprocess.PIPE, text=True)
            self.send.communicate("".join(f"{sale}\n" for sale in sales))
            if self.send.returncode == 0:
                self.acknowledged += sales
            self.closing_time.wait(0.1)


def test_the_ledger_has_each_acknowledged_sale_of_the_shops_once(
    tmp_path: Path, request: pytest.FixtureRequest
) -> None:
    require_namespaces()
    seed = int(os.environ.get("SEED", "1"))
    dice, closing_time, ledger = random.Random(seed), threading.Event(), tmp_path / "ledger.db"

    def start_reader() -> subprocess.Popen:
        site = dice.choice(servers + shops)
        command = [sys.executable, SCRIPTS / "ledger.py", ledger, PROGRAM, site.agent.socket]
        return site.machine.spawn(command, tmp_path / "ledger.log")

    def leader() -> Site:
        listed = subprocess.run(servers[0].agent.command("journal --json"), capture_output=True)
        holders = [it for journal in json.loads(listed.stdout or "[]") for it in journal["holders"]]
        names = [holder["name"] for holder in holders if holder["state"] == "leader"]
        return next((it for it in servers if it.name in names), servers[0])

    def sales() -> Counter[str]:
        with closing(sqlite3.connect(ledger, timeout=HANG_LIMIT)) as db:
            return Counter(sale for (sale,) in db.execute("SELECT sale FROM sales"))

    with ExitStack() as stack:
        switch, servers, shops = build(stack, tmp_path)
        tills = [Till(shop, closing_time) for shop in shops]
        stack.callback(lambda: [till.send.kill() for till in tills if till.send])
        stack.callback(closing_time.set)
        for till in tills:
            till.start()
        wait(lambda: all(till.acknowledged for till in tills))
        reader, end = start_reader(), time.monotonic() + request.config.getoption("--selling")
        faults = ["leader", "shop", "link", "reader", "till", "servers", "leader's link"]
        while time.monotonic() < end:
            dice.shuffle(faults)
            for fault in faults:
                victims = {"leader": [leader()], "shop": [dice.choice(shops)], "servers": servers}
                cut = {"link": [dice.choice(shops)], "leader's link": [leader()]}
                for site in victims.get(fault, []):
                    site.kill()
                switch.ip(*(f"link set dev {it.name} nomaster" for it in cut.get(fault, [])))
                if fault == "reader":
                    reader.kill()
                    reader.wait()
                    reader = start_reader()
                if fault == "till" and (send := dice.choice(tills).send):
                    send.kill()
                time.sleep(dice.uniform(0.5, 6))
                for site in victims.get(fault, []):
                    site.start()
                switch.ip(*(f"link set dev {it.name} master lan" for it in cut.get(fault, [])))
                time.sleep(dice.uniform(0, 3))
        sold = [len(till.acknowledged) for till in tills]
        wait(
            lambda: all(len(it.acknowledged) > count for it, count in zip(tills, sold, strict=True))
        )
        closing_time.set()
        wait(lambda: not any(till.is_alive() for till in tills))
        acknowledged = {sale for till in tills for sale in till.acknowledged}
        wait(lambda: sorted(acknowledged - sales().keys())[:5], [], pause=0.5)
        print(f"{len(acknowledged)} sales were acknowledged")
        assert [sale for sale, count in sales().items() if count > 1] == []
