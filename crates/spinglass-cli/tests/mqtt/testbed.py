"""Agents and mosquitto, each on a host of its own: a network namespace with a veth link."""

import ctypes
import http.client
import json
import re
import socket
import subprocess
from contextlib import closing, contextmanager
from pathlib import Path
from types import MappingProxyType

import packets as p
from client import Client, unique
from runner import DEADLINE, run, wait

PORT = 1883
ANONYMOUS = f"--mqtt 127.0.0.1:{PORT} --mqtt-anonymous"
LIBC = ctypes.CDLL(None)


class Host:
    def __init__(self, switch, number):
        self.switch, self.link = switch, f"port{number}"
        self.name, self.address = f"{switch}-{number}", f"192.0.2.{number}"
        self.log = Path(f"{self.name}.log")
        self.log.touch()
        self.processes, self.clients = [], []
        self.broker, self.login = None, ()
        run(f"ip netns add {self.name}")
        peer = f"peer name lan mtu 1500 netns {self.name}"
        run(f"ip -n {switch} link add {self.link} up mtu 1500 master hub type veth {peer}")
        commands = f"link set lo up\nlink set lan up\naddress add {self.address}/24 dev lan\n"
        run(f"ip -n {self.name} -batch -", stdin=commands)

    @contextmanager
    def inside(self):
        """Moves the calling thread to this host."""
        with open("/proc/thread-self/ns/net") as old, open(f"/run/netns/{self.name}") as new:
            assert LIBC.setns(new.fileno(), 0) == 0
            try:
                yield
            finally:
                assert LIBC.setns(old.fileno(), 0) == 0

    def spawn(self, command, **streams):
        with self.inside(), self.log.open("a") as log:
            defaults = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            process = subprocess.Popen(command, **defaults | streams)
        self.processes.append(process)
        return process

    def cut(self):
        run(f"ip -n {self.switch} link set {self.link} nomaster")

    def heal(self):
        run(f"ip -n {self.switch} link set {self.link} master hub")

    def kill(self):
        self.broker.kill()
        self.broker.wait()

    def memory(self, kind="VmRSS"):
        """The broker's resident memory in bytes; `VmHWM` is its peak."""
        status = Path(f"/proc/{self.broker.pid}/status").read_text()
        return int(re.search(rf"{kind}:\s*(\d+)", status)[1]) * 1024

    def dial(self, port=PORT):
        with self.inside():
            connection = socket.create_connection(("127.0.0.1", port), DEADLINE)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return connection

    def listens(self, port=PORT):
        assert self.broker.poll() is None, self.log.read_text()
        try:
            self.dial(port).close()
        except ConnectionRefusedError:
            return False
        return True

    def open(self, version=p.V5):
        """A client that has sent nothing yet. It stays open until the network ends."""
        client = Client(self.dial(), version)
        self.clients.append(client)
        return client

    def connect(self, name=None, version=p.V5, **options):
        return self.open(version).connect(name, **{"login": self.login} | options)

    def retained(self, pattern="#"):
        """The retained messages that a new subscriber gets, by topic."""
        with closing(self.connect()) as client:
            return {it.topic: it.text for it in client.subscribe(pattern).drain() if it.retain}


class Agent(Host):
    ports = dict.fromkeys(("tcp", "tls", "ws", "wss"), PORT)

    def start(self, options=None):
        """Starts the agent, by default as before. In options, `{name}` is the host's name."""
        if options is not None:
            self.options = options.format(name=self.name)
        words = (
            f"./spinglass agent --bind {self.address} --seeds 192.0.2.1,192.0.2.2 "
            f"--group-key group.key --socket {self.name}.sock {self.options}"
        )
        self.broker = self.spawn(words.split())
        wait(lambda: self.listens(7780), pause=0.05)
        if "--mqtt" in self.options:
            wait(self.listens, pause=0.05)
        return self

    def get(self, path):
        with closing(http.client.HTTPConnection("127.0.0.1", 7780)) as connection:
            connection.sock = self.dial(7780)
            connection.request("GET", path)
            return connection.getresponse().read().decode()

    def agents_heard(self):
        found = re.search(r"(?m)^spinglass_mqtt_agents (\S+)", self.get("/metrics"))
        return found and float(found[1])

    def has_mqtt_alarm(self):
        pattern = r'(?m)^spinglass_alarms\{kind="mqtt\w*"\} [1-9]'
        return bool(re.search(pattern, self.get("/metrics")))

    def send(self, words):
        run(f"./spinglass send --socket {self.name}.sock --members 1 {words}")

    def recv(self, words):
        """Starts `spinglass recv`. Returns a function that lists its messages so far."""
        path = Path(f"{unique()}.json")
        with path.open("w") as output:
            command = f"./spinglass recv --json --socket {self.name}.sock {words}"
            self.spawn(command.split(), stdout=output)

        def received():
            events = map(json.loads, path.read_text().split("\n")[:-1])
            return [event for event in events if "text" in event]

        return received


class Mosquitto(Host):
    ports = MappingProxyType({"tcp": PORT, "tls": 8883, "ws": 8080, "wss": 8443})

    def start(self, settings):
        Path(f"{self.name}.conf").write_text(f"user root\nlistener {PORT}\n{settings}\n")
        self.broker = self.spawn(["mosquitto", "-c", f"{self.name}.conf"])
        wait(lambda: " running" in self.log.read_text(), pause=0.05)
        return self


def wait_for_fleet(*agents):
    """Waits until these agents hear each other and no others, and accept clients."""
    wait(lambda: [agent.agents_heard() for agent in agents], [len(agents)] * len(agents))
    for agent in agents:
        agent.connect().disconnect()


class Network:
    """Hosts on one bridge. As a context, it ends their processes, and shows logs on failure."""

    def __init__(self):
        self.name, self.hosts = f"n{unique()}", []
        run(f"ip netns add {self.name}")
        run(f"ip -n {self.name} link add hub up type bridge")

    def add(self, kind=Agent, login=()):
        host = kind(self.name, len(self.hosts) + 1)
        host.login = login
        self.hosts.append(host)
        return host

    def fleet(self, size, options=ANONYMOUS, login=()):
        agents = [self.add(Agent, login).start(options) for _ in range(size)]
        wait_for_fleet(*agents)
        return agents

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        for host in self.hosts:
            for process in host.processes:
                process.kill()
                process.wait()
            for client in host.clients:
                client.close()
            if failure:
                lines = host.log.read_text(errors="replace").splitlines()[-8:]
                print("".join(f"  | {host.name}: {line}\n" for line in lines), end="")
