"""Machines with sshd, a certified agent and a guard each, on a network with no way out."""

import json
import os
import select
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[4] / "tests/testbed"))
from fixtures import Agent, Namespace, connect, isolate, run
from waiting import HANG_LIMIT, wait

HUB = "192.0.2.254"
ALLOWED = "198.18.255.1"
# Guarded like port 22, but a probe of it starts no sshd process.
PROBE_PORT = 2222
OPEN_PORT = 8080
ONLY_NET_ADMIN = "setpriv --bounding-set=-all,+net_admin --no-new-privs"
SSHD = """HostKey /run/guard/host.key
PidFile none
UsePAM no
PasswordAuthentication yes
LoginGraceTime 0
KexAlgorithms curve25519-sha256
"""
SETTINGS = """operators = ["spiffe://example.org/lab/m1"]
allow = ["{allowed}"]
[guard.ssh]
file = "{name}.auth"
pattern = "sshd"
ports = [22, {probe}]
{enforce}
[guard.piped]
stdin = true
pattern = "address"
ports = [{probe}]
{enforce}
"""


class Machine:
    def __init__(self, number: int, hub: Namespace) -> None:
        self.name = name = f"m{number}"
        self.v4, self.v6 = f"192.0.2.{number}", f"2001:db8::{number}"
        self.namespace = Namespace(name)
        self.inside = self.namespace.prefix
        self.failures: list[float] = []
        connect(hub.port(name, "hub"), self.namespace.interface("lan", self.v4, self.v6))
        self.namespace.ip(f"route add default via {HUB}", "route add default via 2001:db8::ffff")
        with self.namespace.inside():
            self.listeners = {
                port: socket.create_server(("", port), family=socket.AF_INET6, dualstack_ipv6=True)
                for port in (PROBE_PORT, OPEN_PORT)
            }
        Path(f"{name}.auth").touch()
        threading.Thread(target=self.run_sshd, daemon=True).start()
        self.start_agent()
        self.wait_for_line("auth", "Server listening")

    def run_sshd(self) -> None:
        """Runs sshd, and writes its log as a syslog daemon does."""
        command = ["/usr/sbin/sshd", "-D", "-e", "-f", "sshd.conf"]
        sshd = self.namespace.spawn(command, is_daemon=True, stderr=subprocess.PIPE, text=True)
        with open(f"{self.name}.auth", "a", buffering=1) as log:
            for line in sshd.stderr or []:
                if line.startswith("Failed password"):
                    self.failures.append(time.monotonic())
                stamp = datetime.now().astimezone().isoformat()
                log.write(f"{stamp} {self.name} sshd[{sshd.pid}]: {line}")

    def empty_log(self, role: str) -> Path:
        log = Path(f"{self.name}.{role}.log")
        log.write_text("")
        return log

    def spawn(self, role: str, words: str, *, is_daemon: bool = False) -> subprocess.Popen[bytes]:
        command, log = f"{words} --socket {self.name}.sock".split(), self.empty_log(role)
        return self.namespace.spawn(command, log, is_daemon=is_daemon, stdin=subprocess.PIPE)

    def wait_for_line(self, suffix: str, text: str) -> None:
        wait(lambda: text in Path(f"{self.name}.{suffix}").read_text())

    def start_agent(self, new_key: bool = True) -> None:
        """Starts an agent. A new key gives it a new member id, and an empty disk."""
        name = self.name
        if new_key:
            for file in Path().glob(f"{name}.state*"):
                file.unlink()
            run(f"./spinglass ca issue /lab/{name} --ca ca --out {name} --force")
        options = (
            f"--bind {self.v4}:7700 --seeds 192.0.2.1:7700,192.0.2.2:7700 "
            f"--group-key group.key --identity {name}.key --certificate {name}.crt "
            f"--state {name}.state --trust ca/ca.crt --no-http --no-sql --no-dns --no-facts"
        ).split()
        log = self.empty_log("agent")
        self.agent = Agent(self.namespace, "./spinglass", f"{name}.sock", options, log)

    def start_guard(self, enforce: bool = True) -> None:
        line = "enforce = true" if enforce else ""
        settings = SETTINGS.format(name=self.name, allowed=ALLOWED, probe=PROBE_PORT, enforce=line)
        Path(f"{self.name}.toml").write_text(settings)
        self.wait_for_line("agent.log", "commands at")
        command = f"{ONLY_NET_ADMIN} ./spinglass guard --config {self.name}.toml"
        self.guard = self.spawn("guard", command, is_daemon=True)
        self.wait_for_line("guard.log", "guarding")

    def ask(self, words: str) -> Any:
        return json.loads(self.agent.run(f"{words} --json"))

    def bans(self) -> dict[str, Any]:
        return {ban["address"]: ban for ban in self.ask("guard list")["bans"]}

    def nft(self, commands: str) -> str:
        return run(f"{self.inside} nft", commands)

    def pipe(self, addresses: list[str]) -> None:
        assert self.guard.stdin
        self.guard.stdin.write("".join(f"{it}\n" for it in addresses).encode())
        self.guard.stdin.flush()

    def fail_login(self, client: str, times: int, user: str = "nobody") -> float:
        """Gives wrong passwords. Returns when sshd logged the last one."""
        expected = len(self.failures) + times
        command = (
            f"ssh -F none -b {client} -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null "
            f"-o PreferredAuthentications=password -o NumberOfPasswordPrompts={times}"
        )
        environment = {**os.environ, "SSH_ASKPASS": "/bin/echo", "SSH_ASKPASS_REQUIRE": "force"}
        arguments = [*command.split(), "-n", "-l", user, self.v4]
        subprocess.run(
            arguments, env=environment, capture_output=True, timeout=HANG_LIMIT, check=False
        )
        wait(lambda: len(self.failures), expected, pause=0.005)
        return self.failures[-1]

    def refuses(self, client: str, port: int = PROBE_PORT) -> bool:
        server = self.v6 if ":" in client else self.v4
        try:
            socket.create_connection((server, port), HANG_LIMIT, (client, 0)).close()
        except (ConnectionRefusedError, ConnectionResetError):
            # A ban that begins during the handshake resets the connection.
            return True
        for listener in select.select(self.listeners.values(), [], [], 0)[0]:
            listener.accept()[0].close()
        return False


def wait_for_all(machines: list[Machine], client: str, refused: bool = True) -> None:
    for it in machines:
        # A short pause, since `acceptance.py` measures this.
        wait(lambda it=it: (it.name, it.refuses(client)), (it.name, refused), pause=0.01)


@contextmanager
def testbed(program: str, size: int) -> Iterator[list[Machine]]:
    """Runs this script again in new namespaces. All processes and files end with them."""
    hub = isolate("/run/guard", program)
    os.mkdir("/run/sshd", 0o700)
    Path("sshd.conf").write_text(SSHD)
    hub.ip(
        "link add hub address 02:00:00:00:00:01 up type bridge",
        f"address add {HUB}/24 dev hub",
        "address add 2001:db8::ffff/64 dev hub nodad",
        "address add 198.18.0.1/16 dev lo",
        "address add 2001:db8:1::1/128 dev lo",
        "address add 2001:db8:2::1/128 dev lo",
    )
    run("ssh-keygen -q -t ed25519 -f host.key -N", "")
    run("./spinglass ca init example.org --dir ca")
    try:
        yield [Machine(number + 1, hub) for number in range(size)]
    except BaseException:
        for log in sorted([*Path().glob("*.log"), *Path().glob("*.auth")]):
            print(f"--- {log}", *log.read_text().splitlines()[-8:], sep="\n")
        raise
