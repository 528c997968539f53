"""Crowds of clients that do not read, or do not finish their requests, at an agent with 1 GiB.

The arguments are the program and the names of the crowds to run.
"""

import contextlib
import http.client
import json
import re
import resource
import selectors
import socket
import struct
import subprocess
import sys
import tempfile
import time
import urllib.parse
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[4] / "tests/testbed"))
from waiting import HANG_LIMIT, wait

PROGRAM = sys.argv[1]
TOKEN = "a-token-of-the-test"
CLIENTS = 1000
OVER_BUDGET = b"MiB of memory for clients"
LOGIN = b"\0\3\0\0user\0ada\0\0"
ROWS = (
    "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 60) "
    "SELECT hex(zeroblob(30000)) FROM r"
)


class Agent:
    def __init__(self, stack):
        self.stack = stack
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        (folder / "token").write_text(TOKEN)
        self.socket = str(folder / "socket")
        words = ["prlimit", f"--data={1 << 30}", "--nofile=1024:", PROGRAM, "agent", "--json"]
        words += ["--socket", self.socket, "--data-dir", folder / "data"]
        words += ["--http-token", folder / "token"]
        words += [f"--{door}=127.0.0.1:0" for door in ["bind", "http", "sql", "dns", "mqtt"]]
        words += ["--mqtt-anonymous"]
        self.process = stack.enter_context(subprocess.Popen(words, stdout=subprocess.PIPE))
        stack.callback(self.process.kill)
        self.started = json.loads(self.process.stdout.readline())
        self.clients = []
        stack.callback(self.close_clients)

    def port(self, door):
        return int(self.started[door].rsplit(":", 1)[1])

    def run(self, *words, given=b""):
        words = [PROGRAM, *words, "--socket", self.socket]
        subprocess.run(words, input=given, timeout=HANG_LIMIT, check=True, capture_output=True)

    def call(self, method, path, body=None):
        client = http.client.HTTPConnection("127.0.0.1", self.port("http"), timeout=HANG_LIMIT)
        with contextlib.closing(client):
            client.request(method, path, body, {"Authorization": f"Bearer {TOKEN}"})
            response = client.getresponse()
            return response.status, response.read()

    def connect(self, door, first, takes_in=4096):
        """Opens a connection that takes in little, and sends `first`."""
        client = socket.socket(socket.AF_UNIX if door == "socket" else socket.AF_INET)
        self.clients.append(client)
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, takes_in)
        client.connect(self.socket if door == "socket" else ("127.0.0.1", self.port(door)))
        client.settimeout(HANG_LIMIT)
        # The agent may refuse before it has read all.
        with contextlib.suppress(ConnectionError):
            client.sendall(first)
        return client

    def close_clients(self):
        while self.clients:
            self.clients.pop().close()

    def peak_mib(self):
        status = Path(f"/proc/{self.process.pid}/status").read_text()
        return int(re.search(r"VmHWM:\s+(\d+)", status)[1]) >> 10


def head(path, method="GET", more=""):
    lines = f"{method} {path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {TOKEN}\r\n"
    return f"{lines}{more}\r\n".encode()


def sql_message(kind, body):
    return kind + struct.pack(">I", len(body) + 4) + body


def read_until(client, *marks):
    """Reads no more than it takes to find one of the marks, and returns that one."""
    seen = b""
    while not any(mark in seen for mark in marks):
        part = client.recv(1024)
        assert part, seen[-300:]
        seen += part
    return next(mark for mark in marks if mark in seen)


def has_begun(client):
    """Whether more than a response's head has arrived."""
    client.settimeout(0)
    with contextlib.suppress(BlockingIOError):
        return b"data: " in client.recv(2048, socket.MSG_PEEK)
    return False


def log_in(agent):
    client = agent.connect("sql", sql_message(b"", LOGIN))
    return client, read_until(client, b"Z\0\0\0\5I", b"53300")


def every_listener_serves_a_thousand_and_refuses_past_its_limit(agent):
    for _ in range(1024):
        read_until(agent.connect("http", head("/v1/topics/news")), b"200 OK")
    read_until(agent.connect("http", head("/v1/topics/news")), b"1024 streams")
    assert agent.call("GET", "/healthz")[0] == 200
    assert [log_in(agent)[1] for _ in range(1025)].index(b"53300") == 1024
    question = struct.pack(">7H", 32, 7, 0, 1, 0, 0, 0) + b"\4none\x09spinglass\0\0\1\0\1"
    for _ in range(CLIENTS):
        read_until(agent.connect("dns", question), b"spinglass")
    for _ in range(1024):
        read_until(agent.connect("socket", b'{"request":"alarms"}\n'), b"alarms")
    read_until(agent.connect("socket", b""), b"1024 commands")


def idle_http_connections_make_room(agent):
    for _ in range(1400):
        read_until(agent.connect("http", head("/healthz")), b"200 OK", b"1280 connections")
    wait(lambda: agent.call("GET", "/healthz")[0] == 200)


def unread_sql_answers(agent):
    path = "/v1/sql?" + urllib.parse.urlencode({"sql": ROWS})
    assert agent.call("GET", path)[0] == 200
    answers = {read_until(agent.connect("http", head(path)), b"200 OK", OVER_BUDGET) for _ in range(150)}
    assert answers == {b"200 OK", OVER_BUDGET}
    for _ in range(150):
        client, _ = log_in(agent)
        client.sendall(sql_message(b"Q", ROWS.encode() + b"\0"))
        read_until(client, b"hex", OVER_BUDGET)
    assert agent.call("GET", "/v1/sql?sql=SELECT+1")[0] == 200
    agent.close_clients()
    wait(lambda: agent.call("GET", path)[0] == 200)


def unread_item_watches(agent):
    items = "".join(f'{{"id":{number}}}\n' for number in range(10_000)).encode()
    for topic in range(10):
        agent.run("item", "put", f"i/{topic}", "--key=id", "--ttl=1h", given=items)
    watch = head("/v1/items?topic=i%2F%23&watch=true")
    answers = {read_until(agent.connect("http", watch), b"entered", OVER_BUDGET) for _ in range(60)}
    assert answers == {b"entered", OVER_BUDGET}


def unread_subscriptions(agent):
    """Each has its own copy of what it reads from the history."""
    agent.run("send", "news", given=(b"x" * 50_000 + b"\n") * 400)
    clients = [agent.connect("http", head("/v1/topics/news?since=1h")) for _ in range(CLIENTS)]
    wait(lambda: sum(has_begun(it) for it in clients) >= 200)
    agent.close_clients()
    agent.run("recv", "news", "--since=1h", "--count=400")


def a_thousand_subscribers_that_read_get_all_of_a_backlog(agent):
    agent.run("send", "news", given=(b"x" * 1000 + b"\n") * 299 + b"the end\n")
    with selectors.DefaultSelector() as selector:
        for _ in range(CLIENTS):
            client = agent.connect("http", head("/v1/topics/news?since=1h"), takes_in=1 << 16)
            selector.register(client, selectors.EVENT_READ, bytearray())
        # A stream that is stuck still sends comments.
        end = time.monotonic() + HANG_LIMIT
        while selector.get_map():
            assert time.monotonic() < end, f"{len(selector.get_map())} clients wait"
            for key, _ in selector.select(1):
                part = key.fileobj.recv(1 << 20)
                assert part, key.data[-300:]
                key.data.extend(part)
                if b"the end" in key.data[-len(part) - 7 :]:
                    assert key.data.count(b"data: ") == 300
                    selector.unregister(key.fileobj)


def one_that_does_not_read_holds_up_no_other(agent):
    """Readers of one history share their fetches, and this backlog exceeds a queue."""
    agent.run("send", "news", given=(b"x" * 50_000 + b"\n") * 1600)
    read_until(agent.connect("http", head("/v1/topics/news?since=1h")), b"xxx")

    def has_filled_its_queue():
        readers = json.loads(agent.call("GET", "/v1/lag")[1])["readers"]
        return any(reader["bytes"] < 20e6 for reader in readers)

    wait(has_filled_its_queue)
    agent.run("recv", "news", "--since=1h", "--count=1600")


def unread_long_messages(agent):
    agent.run("send", "news", given=(b"x" * 8_000_000 + b"\n") * 3)
    clients = [agent.connect("http", head("/v1/topics/news?since=1h")) for _ in range(CLIENTS)]
    # Whichever clients the budget has room for get their first message.
    wait(lambda: sum(has_begun(it) for it in clients) >= 5)
    agent.close_clients()
    agent.run("recv", "news", "--since=1h", "--count=3")


def unfinished_requests(agent):
    most = bytes(1_000_000)
    for _ in range(CLIENTS):
        agent.connect("http", head("/v1/kv/a", "PUT", "Content-Length: 1000001\r\n") + most)
    read_until(agent.connect("http", head("/v1/kv/a", "PUT", "Content-Length: 1000001\r\n")), OVER_BUDGET)
    for _ in range(CLIENTS):
        client, _ = log_in(agent)
        with contextlib.suppress(ConnectionError):
            client.sendall(sql_message(b"Q", most + b"x")[:-1])
    assert agent.call("PUT", "/v1/kv/a", b"small")[0] == 200


def unread_journals(agent):
    agent.run("send", "sales", "--ack=quorum", given=(b"x" * 1000 + b"\n") * 10_000)
    clients = [agent.connect("http", head("/v1/topics/sales?from=1")) for _ in range(CLIENTS)]
    wait(lambda: all(has_begun(it) for it in clients))
    agent.run("recv", "sales", "--from=1", "--count=10000")


def unread_long_journal_messages(agent):
    agent.run("send", "scans", "--ack=quorum", given=(b"x" * 4_000_000 + b"\n") * 3)
    clients = [agent.connect("http", head("/v1/topics/scans?from=1")) for _ in range(CLIENTS // 2)]
    wait(lambda: sum(has_begun(it) for it in clients) >= 3)
    agent.close_clients()
    agent.run("recv", "scans", "--from=1", "--count=3")


def unfinished_web_socket_messages(agent):
    upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: a2V5\r\n"
    for _ in range(CLIENTS):
        client = agent.connect("http", head("/v1/topics/news/ws", more=upgrade))
        read_until(client, b"\r\n\r\n")
        client.sendall(struct.pack(">BBQI", 0x82, 0xFF, 1 << 20, 0))
    read_until(client, OVER_BUDGET)


def unfinished_messages(agent):
    for _ in range(80):
        client = agent.connect("socket", b'{"request":"publish","topic":"news"}\n')
        read_until(client, b"begun")
        client.settimeout(0.1)
        # Those for which the budget has no room are not read.
        with contextlib.suppress(TimeoutError):
            client.sendall(struct.pack(">I", 16_000_000) + bytes(15_999_999))
    agent.run("send", "news", "small")


def unread_values(agent):
    agent.run("kv", "set", "large", given=b"x" * 1_000_000)
    get = b'{"request":"store","store":"get","key":"large"}\n'
    answers = {read_until(agent.connect("socket", get), b"entries", OVER_BUDGET) for _ in range(240)}
    assert answers == {b"entries", OVER_BUDGET}


def concurrent_large_writes(agent):
    agent.run("kv", "set", "large", "small at first")
    put = head("/v1/kv/large", "PUT", "Content-Length: 1000000\r\n") + bytes(999_999)
    clients = [agent.connect("http", put) for _ in range(200)]
    for client in clients:
        client.sendall(b"x")
    assert b"200 OK" in {read_until(it, b"200 OK", b"16 MiB of writes") for it in clients}
    assert agent.peak_mib() < 650


def unread_key_watches(agent):
    agent.run("kv", "set", "large", given=b"\xff" * 1_000_000)
    watch = b'{"request":"watch_from","prefix":"large","reset":false}\n'
    answers = {read_until(agent.connect("socket", watch), b"ffff", OVER_BUDGET) for _ in range(130)}
    assert answers == {b"ffff", OVER_BUDGET}


def a_long_job_for_many_groups(agent):
    workers = []
    for group in range(12):
        offer = {"request": "serve", "topic": "scans", "queue": f"g{group}", "concurrency": 1}
        workers.append(agent.connect("socket", json.dumps(offer).encode() + b"\n"))
        read_until(workers[-1], b"begun")
    payload = bytes(range(250)) * 64_000
    agent.run("send", "--whole", "scans", given=payload)
    for worker in workers:
        wait(lambda worker=worker: worker.recv(1, socket.MSG_PEEK))
    for worker in workers:
        assert json.loads(worker.makefile("rb").readline())["job"]["payload"] == payload.hex()


def stalled_workers_of_many_topics(agent):
    for topic in range(16):
        offer = {"request": "serve", "topic": f"t{topic}", "queue": "g", "concurrency": 20}
        read_until(agent.connect("socket", json.dumps(offer).encode() + b"\n"), b"begun")
        try:
            agent.run("send", f"t{topic}", given=(b"x" * 4_000_000 + b"\n") * 10)
        except subprocess.CalledProcessError as refused:
            if OVER_BUDGET not in refused.stderr:
                raise
            break
    offer = {"request": "serve", "topic": "small", "queue": "g", "concurrency": 1}
    worker = agent.connect("socket", json.dumps(offer).encode() + b"\n")
    read_until(worker, b"begun")
    agent.run("send", "small", "job")
    read_until(worker, b"job".hex().encode())


def mqtt_packet(kind, body):
    head, rest = bytearray([kind]), len(body)
    while rest > 127:
        head.append(rest & 127 | 128)
        rest >>= 7
    return bytes([*head, rest]) + body


def mqtt_text(text):
    return struct.pack(">H", len(text)) + text.encode()


def mqtt_answer(client):
    """Returns the body of the next packet, which is empty if the agent has closed."""
    with contextlib.suppress(ConnectionError):
        length, shift, byte = 0, 0, client.recv(1) and client.recv(1)
        while byte:
            length, shift = length | (byte[0] & 127) << shift, shift + 7
            if byte[0] < 128:
                return client.makefile("rb", buffering=0).read(length)
            byte = client.recv(1)
    return b""


def mqtt_client(agent, takes_in=4096):
    login = mqtt_packet(0x10, mqtt_text("MQTT") + b"\5\2\0\0\0" + mqtt_text(""))
    client = agent.connect("mqtt", login, takes_in)
    assert mqtt_answer(client)[1] == 0
    return client


def mqtt_subscribe(client, filters):
    """Returns whether all filters were accepted."""
    client.sendall(mqtt_packet(0x82, b"\0\1\0" + b"".join(mqtt_text(it) + b"\0" for it in filters)))
    return mqtt_answer(client)[-1] == 0


def mqtt_publish(client, topic, payload, retain=False):
    """Returns whether the message was accepted."""
    client.sendall(mqtt_packet(0x32 | retain, mqtt_text(topic) + b"\0\1\0" + payload))
    return mqtt_answer(client)[2:3] != b"\x97"


def every_limit_of_mqtt_beside_a_full_budget(agent):
    publisher, payload = mqtt_client(agent), bytes(1_000_000)
    for number in range(70):
        mqtt_publish(publisher, f"kept/{number}", payload, retain=True)
    path = "/v1/sql?" + urllib.parse.urlencode({"sql": ROWS})
    for _ in range(80):
        read_until(agent.connect("http", head(path)), b"200 OK", OVER_BUDGET)
    for number in range(20_000):
        if number % 500 == 0:
            subscriber = mqtt_client(agent)
        filters = [f"{number}/{it}/{'level/' * 30}" for it in range(100)]
        if not mqtt_subscribe(subscriber, filters):
            break
    for number in range(24):
        assert mqtt_subscribe(mqtt_client(agent), [f"unread/{number}"])
    for number in range(24 * 16):
        mqtt_publish(publisher, f"unread/{number % 24}", payload)
    reader = mqtt_client(agent)
    assert mqtt_subscribe(reader, ["news"])
    assert mqtt_publish(publisher, "news", b"still here")
    assert mqtt_answer(reader).endswith(b"still here")


_, files = resource.getrlimit(resource.RLIMIT_NOFILE)
resource.setrlimit(resource.RLIMIT_NOFILE, (min(files, 65_536), files))
for name in sys.argv[2:]:
    with contextlib.ExitStack() as resources:
        crowded = Agent(resources)
        globals()[name](crowded)
        wait(lambda agent=crowded: agent.call("GET", "/healthz")[0] == 200)
        print(f"{name}: at most {crowded.peak_mib()} MiB")
