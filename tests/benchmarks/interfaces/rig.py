"""Three machines, each with an agent and with a server of each other system."""

import json
import os
import re
import secrets
import shutil
import socket
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from fixtures import Agent, Namespace, run
from waiting import HANG_LIMIT, wait

from journal import ADDRESSES, network

TOKEN = secrets.token_hex(16)
SQL_PASSWORD = secrets.token_hex(16)
HTTP_PORT, SQL_PORT, DNS_PORT, MQTT_PORT = 7780, 7754, 7753, 1883
ETCD_PORT, NATS_PORT, MOSQUITTO_PORT = 2379, 4222, 1884
ROOT = Path(__file__).resolve().parents[3]


class Rig:
    def __init__(self, stack: ExitStack, programs: Path, folder: Path) -> None:
        self.program, self.folder = programs / "spinglass", folder
        self.machines: list[Namespace] = network(stack)
        self.key = folder / "group.key"
        run("", self.program, "keygen", "--group", self.key)
        (folder / "token").touch(0o600)
        (folder / "token").write_text(TOKEN)
        user = run("", self.program, "keygen", "--sql-password", "ada", stdin=SQL_PASSWORD)
        (folder / "users.toml").touch(0o600)
        (folder / "users.toml").write_text(f"{user}\nchanges = true\n")
        package = shutil.copytree(ROOT / "crates/spinglass-python/python", folder / "python")
        shutil.copy(programs / "libspinglass_python.so", package / "spinglass/_native.abi3.so")
        os.environ |= {"PYTHONPATH": str(package), "PGPASSWORD": SQL_PASSWORD}
        os.environ |= {"XDG_STATE_HOME": str(folder), "ETCDCTL_API": "3"}
        self.agents = [self.start_agent(number) for number in range(len(self.machines))]
        for number in range(len(self.machines)):
            self.start_others(number)
        wait(lambda: self.agents[0].run("kv set start 1") is not None)
        wait(lambda: self.agents[0].run("kv status").count("healthy") >= len(self.agents))

    def start_agent(self, number: int) -> Agent:
        options = f"--name {number} --bind {ADDRESSES[number]} --seeds {','.join(ADDRESSES)}"
        options += f" --region /site --mqtt 127.0.0.1:{MQTT_PORT} --mqtt-anonymous"
        files: list[str | Path] = [
            "--group-key",
            self.key,
            "--data-dir",
            self.folder / f"a{number}",
        ]
        files += ["--http-token", self.folder / "token", "--sql-users", self.folder / "users.toml"]
        path = self.folder / f"{number}.sock"
        words = [*options.split(), *files, "--log-level", "error"]
        return Agent(self.machines[number], self.program, path, words)

    def start_others(self, number: int) -> None:
        own, data = ADDRESSES[number], self.folder / f"other{number}"
        peers = ",".join(f"{it}=http://{it}:2380" for it in ADDRESSES)
        client, peer = f"http://127.0.0.1:{ETCD_PORT}", f"http://{own}:2380"
        etcd = f"env -i etcd --name {own} --data-dir {data}/etcd --initial-cluster {peers}"
        etcd += f" --listen-client-urls {client} --advertise-client-urls {client}"
        etcd += f" --listen-peer-urls {peer} --initial-advertise-peer-urls {peer}"
        routes = ",".join(f"nats://{it}:6222" for it in ADDRESSES)
        nats = f"nats-server -n {own} -js -sd {data}/nats --cluster_name c --routes {routes}"
        nats += f" --cluster nats://{own}:6222"
        data.mkdir()
        settings = "user root\nallow_anonymous true\nset_tcp_nodelay true\nmax_queued_messages 0\n"
        (data / "mosquitto.conf").write_text(f"{settings}listener {MOSQUITTO_PORT} 127.0.0.1\n")
        for command in etcd, nats, f"mosquitto -c {data}/mosquitto.conf":
            self.machines[number].spawn(command.split(), data / "log")

    def run(self, machine: int, *words: str | int | Path, stdin: str = "") -> str:
        return run(self.machines[machine].prefix, *map(str, words), stdin=stdin)

    def spawn(self, stack: ExitStack, machine: int, words: list[str]) -> subprocess.Popen[bytes]:
        """Starts a program whose output is discarded. It ends with `stack`."""
        process = self.machines[machine].spawn(words, stdout=subprocess.DEVNULL)
        stack.callback(process.kill)
        return process

    def python(self, *words: str | int) -> list[str]:
        """The command for `program.py`."""
        script = Path(__file__).with_name("program.py")
        return [sys.executable, "-B", str(script), str(self.key), *map(str, words)]

    def rust(self, *words: str | int) -> list[str]:
        """The command for `spinglass-bench`."""
        program = self.program.with_name("spinglass-bench")
        return [str(program), str(self.key), ADDRESSES[0], *map(str, words)]

    def connect(self, machine: int, port: int) -> socket.socket:
        with self.machines[machine].inside():
            connection = socket.create_connection(("127.0.0.1", port), HANG_LIMIT)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return connection

    def leader(self) -> int:
        """The machine of the store's leader."""
        found = re.search(r"(\d)\s+leader", self.agents[0].run("kv status"))
        assert found
        return int(found[1])

    def etcd_leader(self) -> int:
        def leads(machine: int) -> bool:
            answer = self.run(machine, "etcdctl", "endpoint", "status", "--write-out=json")
            status: Any = json.loads(answer)[0]["Status"]
            return bool(status["leader"] == status["header"]["member_id"])

        return next(it for it in range(len(self.machines)) if leads(it))
