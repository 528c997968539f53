"""Agents and mosquitto, each on a host of its own: a network namespace at a switch."""

import http.client
import json
import re
import socket
from contextlib import closing
from pathlib import Path
from types import MappingProxyType

import packets as p
from client import Client, unique
from runner import HANG_LIMIT, MANUAL, equal, fixtures, wait

GUIDE = MANUAL.parent / "guides/mqtt.md"
PORT = 1883
ANONYMOUS = f"--mqtt 127.0.0.1:{PORT} --mqtt-anonymous"
# The exit status after a clean stop by SIGTERM.
STOPPED = 0


class Host(fixtures.Namespace):
    def __init__(self, switch, number):
        super().__init__(f"{switch.name}-{number}")
        self.switch, self.link, self.address = switch, f"port{number}", f"192.0.2.{number}"
        self.log = Path(f"{self.name}.log")
        self.log.touch()
        self.clients, self.broker, self.login = [], None, ()
        fixtures.connect(switch.port(self.link, "hub"), self.interface("lan", self.address))

    def spawn(self, command, log=None, **streams):
        return super().spawn(command, log or self.log, **streams)

    def cut(self):
        self.switch.ip(f"link set {self.link} nomaster")

    def heal(self):
        self.switch.ip(f"link set {self.link} master hub")

    def kill(self):
        self.broker.kill()
        self.broker.wait()

    def stop(self):
        self.broker.terminate()
        equal(self.broker.wait(), STOPPED)
        return self

    def memory(self, kind="VmRSS"):
        """The broker's resident memory in bytes; `VmHWM` is its peak."""
        status = Path(f"/proc/{self.broker.pid}/status").read_text()
        return int(re.search(rf"{kind}:\s*(\d+)", status)[1]) * 1024

    def dial(self, port=PORT):
        with self.inside():
            connection = socket.create_connection(("127.0.0.1", port), HANG_LIMIT)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return connection

    def listens(self, port=PORT):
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


class AgentHost(Host):
    ports = dict.fromkeys(("tcp", "tls", "ws", "wss"), PORT)

    def start(self, options=None):
        """Starts the agent, by default as before. In options, `{name}` is the host's name."""
        if options is not None:
            self.options = options.format(name=self.name)
        words = f"--bind {self.address} --seeds 192.0.2.1,192.0.2.2 --group-key group.key"
        words = f"{words} {self.options}".split()
        self.agent = fixtures.Agent(self, "./spinglass", f"{self.name}.sock", words, self.log)
        self.broker = self.agent.process
        wait(lambda: self.listens(7780))
        if "--mqtt" in self.options:
            wait(self.listens)
        return self

    def get(self, path):
        with closing(http.client.HTTPConnection("127.0.0.1", 7780)) as connection:
            connection.sock = self.dial(7780)
            connection.request("GET", path)
            return connection.getresponse().read().decode()

    def metric(self, name):
        found = re.search(rf"(?m)^spinglass_{name} (\S+)", self.get("/metrics"))
        return found and float(found[1])

    def is_fetching(self):
        """Whether the broker has yet to get the other agents' retained messages."""
        return "MQTT's retained" in self.get("/readyz")

    def retained(self, pattern="#"):
        wait(lambda: not self.is_fetching())
        return super().retained(pattern)

    def agents_heard(self):
        return self.metric("mqtt_agents")

    def has_mqtt_alarm(self):
        pattern = r'(?m)^spinglass_alarms\{kind="mqtt\w*"\} [1-9]'
        return bool(re.search(pattern, self.get("/metrics")))

    def send(self, words):
        self.agent.run(f"send --members 1 {words}")

    def recv(self, words):
        """Starts `spinglass recv`. Returns a function that lists its messages so far."""
        path = Path(f"{unique()}.json")
        with path.open("w") as output:
            self.spawn(self.agent.command(f"recv --json {words}"), is_daemon=True, stdout=output)

        def received():
            events = map(json.loads, path.read_text().split("\n")[:-1])
            return [event for event in events if "text" in event]

        return received


class Mosquitto(Host):
    ports = MappingProxyType({"tcp": PORT, "tls": 8883, "ws": 8080, "wss": 8443})

    def start(self, settings):
        Path(f"{self.name}.conf").write_text(f"user root\nlistener {PORT}\n{settings}\n")
        self.broker = self.spawn(["mosquitto", "-c", f"{self.name}.conf"], is_daemon=True)
        wait(lambda: " running" in self.log.read_text())
        return self


class Balancer(Host):
    """HAProxy in round robin, with the configuration of the manual."""

    ports = AgentHost.ports

    def start(self, agents):
        (settings,) = re.findall(r"(?s)```text\n(listen mqtt.*?)```", GUIDE.read_text())
        for number, agent in enumerate(agents, 1):
            settings = settings.replace(f"10.0.0.{number}", agent.address)
        Path(f"{self.name}.cfg").write_text(settings)
        self.broker = self.spawn(["haproxy", "-db", "-f", f"{self.name}.cfg"], is_daemon=True)
        wait(self.listens)
        return self


def wait_for_fleet(*agents):
    """Waits until these agents hear each other and no others, and accept clients."""
    wait(lambda: [agent.agents_heard() for agent in agents], [len(agents)] * len(agents))
    for agent in agents:
        wait(agent.is_fetching, False)
        agent.connect().disconnect()


class Network:
    """Hosts on one bridge. As a context, it ends their processes, and shows logs on failure."""

    def __init__(self):
        self.switch, self.hosts = fixtures.Namespace(), []
        self.switch.add_switch("hub")

    def add(self, kind=AgentHost, login=()):
        host = kind(self.switch, len(self.hosts) + 1)
        host.login = login
        self.hosts.append(host)
        return host

    def fleet(self, size, options=ANONYMOUS, login=()):
        agents = [self.add(AgentHost, login).start(options) for _ in range(size)]
        wait_for_fleet(*agents)
        return agents

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        for host in self.hosts:
            host.close()
            for client in host.clients:
                client.close()
            if failure:
                lines = host.log.read_text(errors="replace").splitlines()[-8:]
                print("".join(f"  | {host.name}: {line}\n" for line in lines), end="")
        self.switch.close()
