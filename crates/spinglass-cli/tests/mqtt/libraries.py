"""Three client libraries behind one interface: a connection that subscribes, or publishes once."""

import json
import re
import socket
import subprocess
import threading
from dataclasses import asdict, dataclass, field
from pathlib import Path
from queue import Queue

import paho.mqtt.client as paho
from accounts import ADMIN
from client import unique
from packets import V5
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties
from runner import HANG_LIMIT, HERE


@dataclass
class Plan:
    address: str
    port: int
    transport: str
    version: int
    name: str = field(default_factory=unique)
    login: tuple = ADMIN
    persistent: bool = False
    # The client will disconnect right after SUBACK.
    is_brief: bool = False
    will: str = ""
    qos: int = 1
    # Without filters, the connection publishes the payload, which is in hexadecimal.
    filters: tuple = ()
    topic: str = ""
    payload: str = ""
    retain: bool = False
    properties: bool = False


def background(function):
    threading.Thread(target=function, daemon=True).start()


class Connection:
    """Has two queues of events: `message`, and `answer` for codes and finally "closed"."""

    def __init__(self, library, plan):
        self.events = {"answer": Queue(), "message": Queue()}
        self.is_closed = threading.Event()
        self.stop = library.start(plan, self.emit)
        self.answer = self.next("answer")

    def emit(self, kind, value):
        self.events[kind].put(value)
        if value == "closed":
            self.is_closed.set()

    def next(self, kind):
        return self.events[kind].get(timeout=HANG_LIMIT)

    def end(self, how="disconnect"):
        if not self.is_closed.is_set():
            self.stop(how)
        assert self.is_closed.wait(HANG_LIMIT)


class MosquittoClients:
    name = "mosquitto-clients"

    def __init__(self, host):
        self.host = host

    def command(self, plan):
        words = f"stdbuf -oL mosquitto_{'sub' if plan.filters else 'pub'} -d -i {plan.name}"
        words += f" -h {plan.address} -p {plan.port} -q {plan.qos}"
        words += " -V 5" if plan.version == V5 else " -V 311"
        words += " --cafile root.crt" * (plan.transport == "tls")
        words += " -c" * plan.persistent + " -r" * plan.retain + " -E" * plan.is_brief
        if plan.will:
            words += f" --will-topic {plan.will} --will-payload offline --will-qos 1 --will-retain"
        if plan.properties:
            words += " -D publish content-type text/plain -D publish response-topic reply"
            words += " -D publish user-property unit K"
        command = words.split() + (["-u", plan.login[0], "-P", plan.login[1]] if plan.login else [])
        for text in plan.filters or [plan.topic]:
            command += ["-t", text]
        if plan.filters:
            return [*command, "-F", "message|%t|%x|%q|%r|%C %R %P"]
        Path(plan.name).write_bytes(bytes.fromhex(plan.payload))
        return command + (["-f", plan.name] if plan.payload else ["-n"])

    def start(self, plan, emit):
        process = self.host.spawn(self.command(plan), stdout=subprocess.PIPE, encoding="utf-8")

        def follow():
            for line in process.stdout:
                if line.startswith("message|"):
                    _, topic, payload, qos, retain, extras = line.split("|")
                    emit("message", [topic, payload, int(qos), retain == "1", extras.strip()])
                elif found := re.search(r"received CONNACK \(([1-9]\d*)", line):
                    emit("answer", f"refused {found[1]}")
                elif found := re.search(r"^Subscribed .*: (.*)", line):
                    emit("answer", json.loads(f"[{found[1]}]"))
                elif found := re.search(r"received PUB(?:ACK|COMP) .*RC:(\d+)", line):
                    emit("answer", int(found[1]))
                elif "sending PUBLISH" in line and plan.qos == 0:
                    emit("answer", 0)
            emit("answer", "closed")

        def stop(how):
            # Publishers and brief subscribers disconnect by themselves.
            if how == "drop":
                process.kill()

        background(follow)
        return stop


class Paho:
    name = "paho-mqtt"

    def __init__(self, host):
        self.host = host

    def connect(self, plan):
        client = paho.Client(
            paho.CallbackAPIVersion.VERSION2,
            plan.name,
            clean_session=None if plan.version == V5 else not plan.persistent,
            protocol=plan.version,
            transport="websockets" if plan.transport in ("ws", "wss") else "tcp",
            reconnect_on_failure=False,
        )
        client.connect_timeout = HANG_LIMIT
        if plan.transport in ("tls", "wss"):
            client.tls_set("root.crt")
        if plan.login:
            client.username_pw_set(*plan.login)
        if plan.will:
            client.will_set(plan.will, "offline", 1, retain=True)
        options = {}
        if plan.version == V5 and plan.persistent:
            options = {"clean_start": False, "properties": Properties(PacketTypes.CONNECT)}
            options["properties"].SessionExpiryInterval = 600
        client.connect(plan.address, plan.port, **options)
        return client

    def start(self, plan, emit):
        def connected(client, _data, _flags, code, _values):
            values = Properties(PacketTypes.PUBLISH) if plan.properties else None
            if values:
                values.ContentType, values.ResponseTopic = "text/plain", "reply"
                values.UserProperty = ("unit", "K")
            if code.is_failure:
                # paho translates the codes of 3.1.1 into those of 5.
                originals = {} if plan.version == V5 else {0x85: 2, 0x86: 4, 0x87: 5}
                emit("answer", f"refused {originals.get(code.value, code.value)}")
            elif plan.filters:
                client.subscribe([(text, plan.qos) for text in plan.filters])
            else:
                payload = bytes.fromhex(plan.payload)
                client.publish(plan.topic, payload, plan.qos, plan.retain, values)

        def received(_client, _data, it):
            extras = [getattr(it.properties, name, "") for name in ("ContentType", "ResponseTopic")]
            extras += map(":".join, getattr(it.properties, "UserProperty", []))
            text = " ".join(extras).strip()
            emit("message", [it.topic, it.payload.hex(), it.qos, it.retain, text])

        def stop(how):
            if how == "drop":
                # paho's wrapper for WebSocket has no `shutdown`.
                with socket.socket(fileno=socket.dup(client.socket().fileno())) as connection:
                    connection.shutdown(socket.SHUT_RDWR)
            else:
                client.disconnect()

        with self.host.inside():
            client = self.connect(plan)
            client.on_connect, client.on_message = connected, received
            client.on_subscribe = lambda *event: emit("answer", [it.value for it in event[3]])
            client.on_publish = lambda *event: emit("answer", event[3].value)
            client.on_disconnect = lambda *_: emit("answer", "closed")
            client.loop_start()
        return stop


class MqttJs:
    name = "mqtt.js"

    def __init__(self, host):
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "encoding": "utf-8"}
        command = ["node", HERE / "with_mqtt.cjs", str(HANG_LIMIT)]
        self.process = host.spawn(command, is_daemon=True, **pipes)
        self.lock, self.emitters = threading.Lock(), {}
        background(self.follow)

    def follow(self):
        for key, *event in map(json.loads, self.process.stdout):
            self.emitters[key](*event)

    def send(self, *command):
        with self.lock:
            print(json.dumps(command), file=self.process.stdin, flush=True)

    def start(self, plan, emit):
        key = unique()
        self.emitters[key] = emit
        self.send(key, "connect", asdict(plan))
        return lambda how: self.send(key, how)
