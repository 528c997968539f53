"""Listeners, the ways to log in, and what users of mosquitto expect of them."""

import signal
import ssl
from pathlib import Path

import accounts
import packets as p
from client import Client, texts
from runner import equal, isolate, run, run_all, scenarios_in, wait
from testbed import PORT, Mosquitto, Network

USERS = """
[users.meter]
certificate = true
publish = ["meters/%u"]

[users.lan]
anonymous = true
publish = ["lan/#"]
max_connections = 1
"""


def try_login(agent, port, certificate=None, is_tls=True, login=()):
    """Returns a connected client, or `None` if it is refused."""
    context = ssl.create_default_context(cafile="root.crt")
    if certificate:
        context.load_cert_chain(f"{certificate}.crt", f"{certificate}.key")
    try:
        connection = agent.dial(port)
        if is_tls:
            connection = context.wrap_socket(connection, server_hostname=agent.address)
        client = Client(connection)
        client.send(p.connect(p.V5, "", login=login))
        answer = client.read()
    except (ssl.SSLError, ConnectionError):
        return None
    return client if answer and answer.code == 0 else None


def clients_log_in_by_password_by_certificate_or_anonymously():
    Path("ways.toml").write_text(Path("users.toml").read_text() + USERS)
    for file, name in (("meter", "meter"), ("admin", "admin"), ("forged", "meter")):
        issuer = "-CA root.crt -CAkey root.key" * (file != "forged")
        files = f"-keyout {file}.key -out {file}.crt -addext basicConstraints=CA:FALSE"
        run(f"{accounts.REQUEST} -subj /CN={name} {files} {issuer}")
    options = (
        "--mqtt mqtt://0.0.0.0 --mqtt mqtts://0.0.0.0 --mqtt-users ways.toml "
        "--mqtt-tls-cert tls.crt --mqtt-tls-key tls.key --mqtt-tls-clients root.crt"
    )
    with Network() as network:
        (agent,) = network.fleet(1, options, accounts.ADMIN)
        assert try_login(agent, 8883, login=accounts.ADMIN)
        assert not try_login(agent, 8883, is_tls=False, login=accounts.ADMIN)
        assert not try_login(agent, PORT, login=accounts.ADMIN)
        assert not try_login(agent, 8883, "forged")
        for name in ("admin", "meter", "lan"):
            assert not try_login(agent, 8883, "admin", login=(name, ""))
        clients = try_login(agent, 8883, "meter"), try_login(agent, PORT, is_tls=False)
        codes = [[it.try_publish(at).code for at in ("meters/meter", "lan/a")] for it in clients]
        equal(codes, [[0, 0x87], [0x87, 0]])
        assert not try_login(agent, PORT, is_tls=False)
        wait(lambda: 'kind="mqtt_limit"' in agent.get("/metrics"))


def a_version_1_certificate_is_refused_with_its_cause():
    run("openssl req -newkey rsa:2048 -nodes -subj /CN=meter -keyout old.key -out old.csr")
    run("openssl x509 -req -in old.csr -CA root.crt -CAkey root.key -days 2 -out old.crt")
    with Network() as network:
        options = f"{accounts.AGENT} --mqtt-tls-clients root.crt"
        (agent,) = network.fleet(1, options, accounts.ADMIN)
        assert not try_login(agent, PORT, "old")
        wait(lambda: "X.509 version 1" in Path(agent.log).read_text())


def clients_that_keep_taking_one_id_from_each_other_are_logged():
    with Network() as network:
        agents = network.fleet(2, accounts.AGENT, accounts.ADMIN)
        for agent in agents * 4:
            agent.connect("twin", clean=False, session_expiry=60)
        wait(lambda: "keep taking one client id" in Path(agents[0].log).read_text())


def a_default_bridge_works_in_both_directions_without_echoes():
    with Network() as network:
        a, b = network.fleet(2, accounts.AGENT, accounts.ADMIN)
        state = b.connect().subscribe("$SYS/broker/connection/+/state")
        user, password = accounts.ADMIN
        edge = network.add(Mosquitto).start(
            f"allow_anonymous true\nconnection up\naddress {a.address}\nremote_username {user}\n"
            f"remote_password {password}\ntopic # both 2"
        )
        equal(state.message().text, "1")
        here, there = (broker.connect().subscribe("site/#") for broker in (b, edge))
        here.drain(there)
        there.publish("site/up", "up", 2, retain=True)
        equal(here.message().text, "up")
        here.publish("site/down", "down", 2, retain=True)
        equal(texts(there.messages(2) + there.drain(here)), ["up", "down"])
        equal(texts(here.drain(there)), ["down"])
        for broker in (b, edge):
            equal(broker.retained("site/#"), {"site/up": "up", "site/down": "down"})
        # A bridge drops what exceeds its own limit on open deliveries.
        publisher, burst = a.connect(), [str(number) for number in range(100)]
        edge.broker.send_signal(signal.SIGSTOP)
        for text in burst:
            publisher.publish("site/burst", text, 2)
        edge.broker.send_signal(signal.SIGCONT)
        equal(texts(there.messages(100)), burst)
        edge.kill()
        equal(state.message().text, "0")


def statistics_answer_at_once_and_follow_changes():
    with Network() as network:
        (agent,) = network.fleet(1)
        found = agent.retained("$SYS/broker/#")
        assert found["$SYS/broker/version"].startswith("spinglass version ")
        assert found["$SYS/broker/uptime"].endswith(" seconds")
        watcher = agent.connect().subscribe("$SYS/broker/clients/disconnected")
        agent.connect(clean=False, session_expiry=600).disconnect()
        equal(watcher.message().text, "0")
        wait(lambda: watcher.message().text, "1")


if __name__ == "__main__":
    SCENARIOS = scenarios_in(__name__)
    ARGUMENTS = isolate(__doc__, SCENARIOS)
    accounts.write()
    run_all(SCENARIOS, ARGUMENTS, workers=len(SCENARIOS))
