"""Several agents as one broker: takeover, shared subscriptions, native clients and rules."""

import itertools
import json
import os
import signal
from pathlib import Path
from unittest.mock import ANY

import accounts
import packets as p
from client import texts
from runner import equal, isolate, run, run_all, scenarios_in, wait
from testbed import ANONYMOUS, Network, wait_for_fleet

POLICY = """
[[rule]]
who = "spiffe://example.org/lab/wide"
allow = ["join /**", "write * in /**", "publish **", "subscribe **"]

[[rule]]
who = "spiffe://example.org/lab/narrow"
allow = [
    "join /**", "write * in /**",
    "publish &mqtt/**", "publish &items", "publish &items/&mqtt/**",
    "subscribe &mqtt/**", "subscribe &items", "subscribe &items/&mqtt/**",
    "publish sentinel/**", "publish up/**", "subscribe sentinel/**", "subscribe down/**",
]
"""


def takeover_moves_the_session_and_a_clean_start_discards_it():
    with Network() as network:
        a, b = network.fleet(2)
        watcher = a.connect().subscribe("will")
        options = {"clean": False, "session_expiry": 600, "will": p.Will("will", retain=True)}
        old = a.connect("device", **options)
        for agent, version in ((b, p.V5), (a, p.V3), (b, p.V3), (a, p.V5)):
            new = agent.connect("device", version, **options)
            assert new.connack.present
            old.expelled(0x8E)
            equal(watcher.message().topic, "will")
            old = new
        # The same holds for a session that is offline.
        old.disconnect()
        assert b.connect("device", **options).connack.present
        a.connect("device").disconnect()
        # A clean start does not wait for a slow agent's will.
        equal(watcher.message().topic, "will")
        equal(watcher.drain(b.connect()), [])
        assert not b.connect("device", **options).connack.present


def one_of_two_simultaneous_connections_survives():
    def answers(client):
        client.send(p.frame(p.PINGREQ))
        return any(packet.kind == p.PINGRESP for packet in iter(client.read, None))

    with Network() as network:
        agents = network.fleet(2)
        pairs = [[agent.open() for agent in agents] for _ in range(50)]
        for number, pair in enumerate(pairs):
            for client in pair:
                client.send(p.connect(p.V5, f"twin{number}"))
        wait(lambda: all(sum(map(answers, pair)) < 2 for pair in pairs))
        a, b = (agent.connect() for agent in agents)
        equal(a.drain(b) + b.drain(a), [])
        equal([sum(map(answers, pair)) for pair in pairs], [1] * len(pairs))


class Group:
    """One member of a shared subscription at each agent, once the publisher knows them all."""

    def __init__(self, name, publisher, agents):
        self.members = [agent.connect().subscribe(f"$share/{name}/jobs/+") for agent in agents]
        self.received = {member: [] for member in self.members}

        def probe():
            publisher.publish_all([("jobs/probe", "")] * 10)
            self.jobs()
            return all(self.received.values())

        wait(probe)

    def jobs(self):
        for member in self.members:
            self.received[member] += texts(member.drain())
        return sorted(int(text) for found in self.received.values() for text in found if text)


def take_job(member):
    """Waits for a job, and keeps it. Late probes are acknowledged, or they would take its room."""
    while not (message := member.message(ack=False)).text:
        member.send(p.ack(p.PUBACK, message.number))


def each_group_gets_each_message_once():
    with Network() as network:
        a, b, c = network.fleet(3)
        publisher = a.connect()
        groups = [Group("first", publisher, [a, b, b, c]), Group("second", publisher, [c])]
        plain = b.connect().subscribe("jobs/a")
        publisher.publish_all(("jobs/a", str(number)) for number in range(300))
        equal(len(plain.drain(publisher)), 300)
        a.send("jobs/native 300")
        for group in groups:
            wait(group.jobs, list(range(301)))
            assert all(any(found) for found in group.received.values()), "a member got no job"


def unacknowledged_jobs_go_to_a_member_at_another_agent():
    with Network() as network:
        a, b, c = network.fleet(3)
        publisher = a.connect()
        group, bystander = Group("first", publisher, [b, c]), Group("second", publisher, [c])
        plain = c.connect().subscribe("jobs/a")
        victim = group.members.pop(0)
        publisher.publish_all(("jobs/a", str(number)) for number in range(100))
        take_job(victim)
        victim.drop()
        wait(group.jobs, list(range(100)))
        wait(bystander.jobs, list(range(100)))
        equal(len(plain.drain(publisher)), 100)


def a_group_outlives_the_agent_of_a_member():
    with Network() as network:
        a, b, c = network.fleet(3)
        publisher = a.connect()
        group = Group("first", publisher, [b, c])
        victim = group.members.pop()
        publisher.publish_all(("jobs/a", str(number)) for number in range(50))
        take_job(victim)
        c.kill()
        publisher.publish_all(("jobs/a", str(number)) for number in range(50, 100))
        wait(group.jobs, list(range(100)))


def a_message_that_is_too_large_for_a_client_is_passed_on_or_counted():
    with Network() as network:
        (a,) = network.fleet(1)
        a.connect(packet_max=500).subscribe("$share/g/jobs", "jobs")
        member, publisher = a.connect().subscribe("$share/g/jobs"), a.connect()
        for _ in range(6):
            publisher.publish("jobs", "x" * 1000)
            member.message()
            member.ping()
        wait(lambda: "spinglass_mqtt_dropped_total 6" in a.get("/metrics"))


def wait_for_native_sender(agent, topic, subscriber):
    wait(lambda: agent.send(f"{topic} probe") or topic in [it.topic for it in subscriber.drain()])


def next_but_probes(subscriber):
    return next(it for it in iter(subscriber.message, None) if it.text != "probe")


def native_messages_reach_mqtt_clients():
    with Network() as network:
        a, b = network.fleet(2)
        subscriber = a.connect().subscribe("home/+/temp", "home/#")
        for agent in (a, b, network.add().start("")):
            topic = f"home/{agent.name}/temp"
            wait_for_native_sender(agent, topic, subscriber)
            agent.send(f"{topic} 21.5 --header unit=C --header floor=2 --header ok=true")
            agent.send(f"{topic} end")
            found = next_but_probes(subscriber)
            equal((found.topic, found.text, found.qos), (topic, "21.5", 1))
            equal(sorted(found.values["pairs"]), [("floor", "2"), ("ok", "true"), ("unit", "C")])
            equal(subscriber.message().text, "end")


def mqtt_messages_reach_native_clients():
    with Network() as network:
        a, b = network.fleet(2)
        plain = network.add().start("")
        receivers = [agent.recv("home/+/temp") for agent in (a, b, plain)]
        receivers += [plain.recv("home/hall/temp"), plain.recv("--queue workers home/#")]
        subscribers = [agent.connect().subscribe("home/#") for agent in (a, b)]
        publisher, topic = a.connect(), "home/hall/temp"
        wait(lambda: publisher.publish(topic, "probe") or all(it() for it in receivers))
        pairs = [("unit", "C"), ("not a header", "x")]
        for number in range(3):
            publisher.publish(topic, str(number), number, retain=number == 1, pairs=pairs)

        def observe(received):
            events = sorted(received(), key=lambda it: it["text"])
            return [(it["text"], it.get("headers")) for it in events if it["text"] != "probe"]

        expected = [(text, {"unit": "C", "mqtt.forwarded": ANY}) for text in "012"]
        wait(lambda: [observe(it) for it in receivers], [expected] * len(receivers))
        # The native copies must not come back as duplicates.
        for subscriber in subscribers:
            equal([it for it in texts(subscriber.drain(publisher)) if it != "probe"], list("012"))


def five_hundred_filters_match_both_kinds_of_messages():
    with Network() as network:
        a, b = network.fleet(2)
        plain = network.add().start("")
        shapes = ["site{}/+/temp", "site{}/#", "site{}/hall/temp"]
        subscriber = a.connect().subscribe(*(shapes[n % 3].format(n) for n in range(500)))
        topics = [f"site{number}/hall/temp" for number in range(501)]
        publisher = b.connect()
        publisher.publish_all((topic, "x") for topic in topics)
        equal([it.topic for it in subscriber.drain(publisher)], topics[:500])
        for topic in (topics[0], topics[64], topics[251], topics[499]):
            plain.send(f"{topics[500]} unwanted")
            wait_for_native_sender(plain, topic, subscriber)
            plain.send(f"{topics[500]} unwanted")
            plain.send(f"{topic} wanted")
            equal(next_but_probes(subscriber).text, "wanted")
        # The agent still has room for the patterns of its native clients.
        received = a.recv("other/+")
        wait(lambda: plain.send("other/a probe") or bool(received()))


def devices_with_a_first_level_each_cross_regions():
    """DEVICES=100000 tries the full size."""
    count = int(os.environ.get("DEVICES", "10000"))
    with Network() as network:
        a, b = (network.add().start(f"{ANONYMOUS} --region /{it}") for it in ("eu", "us"))
        wait_for_fleet(a, b)
        publisher, subscribers = a.connect(), [b.connect().subscribe(it) for it in ("+/status", "#")]
        for start in range(0, count, 1000):
            topics = [f"{number}/status" for number in range(start, start + 1000)]
            publisher.publish_all((topic, "x") for topic in topics)
            for subscriber in subscribers:
                equal([it.topic for it in subscriber.drain(publisher)], topics)


def a_region_gets_only_the_levels_that_its_clients_want():
    def received_bytes():
        (link,) = json.loads(run(f"ip -n {other.name} -s -j link show lan"))
        return link["stats64"]["rx"]["bytes"]

    with Network() as network:
        names = ("centre", "shop", "other")
        centre, shop, other = (network.add().start(f"{ANONYMOUS} --region /{it}") for it in names)
        wait_for_fleet(centre, shop, other)
        ledger = centre.connect("ledger", clean=False, session_expiry=600).subscribe("sales/#")
        display, till = other.connect().subscribe("prices/#"), shop.connect()
        before = received_bytes()
        for number in range(50):
            till.publish_all([("sales/1", "x" * 10_000)] * 19 + [("prices/1", str(number))])
            ledger.messages(19)
        equal(texts(display.drain(till)), [str(number) for number in range(50)])
        assert received_bytes() - before < 2_000_000, "of 9.5 MB"


def other_clients_read_past_mqtt_messages_and_journals_keep_them():
    with Network() as network:
        a, b = network.fleet(2)
        sent = [(f"home/{number % 3}", str(number)) for number in range(30)]
        publisher = a.connect()
        publisher.publish_all(sent[:20])
        readers = [agent.recv("--since 5m home/#") for agent in (a, b)]
        publisher.publish_all(sent[20:])
        for received in readers:
            wait(lambda received=received: sorted((it["topic"], it["text"]) for it in received()), sorted(sent))
        b.agent.run("send --ack quorum till/0 first")
        publisher.publish_all(("till/1", str(number)) for number in range(30))
        wait(lambda: json.loads(b.agent.run("journal --json"))[0]["next_offset"], 32)


def each_topic_stays_in_order_across_an_outage_of_its_only_subscriber():
    """The broker multicasts until the subscriber counts as down, and then only records."""

    def publish(count):
        for number in range(len(sent), len(sent) + count):
            sent.append((f"home/{number % 3}", f"{number:0100}"))
            publisher.publish(*sent[-1], qos=0)
        publisher.ping()

    with Network() as network:
        a, b = (network.add().start(f"{ANONYMOUS} --region /{it}") for it in ("eu", "us"))
        wait_for_fleet(a, b)
        publisher, sent, received = a.connect(), [], b.recv("--since 5m home/#")
        publish(30)
        wait(lambda: len(received()), 30)
        b.cut()
        wait(lambda: publish(10) or a.agents_heard(), 1, pause=0.02)
        publish(300)
        # A subscription that resumes has not seen the first messages of the level.
        b.stop().heal()
        b.start()
        wait(lambda: len(received()), len(sent))
        found = [(it["topic"], it["text"]) for it in received()]
        for topic in ("home/0", "home/1", "home/2"):
            own = [int(text) for name, text in found if name == topic]
            equal([pair for pair in itertools.pairwise(own) if pair[1] != pair[0] + 3], [])


def a_topic_stays_in_order_when_its_only_subscriber_leaves_during_a_backlog():
    """Messages that are only recorded must not overtake those that wait for the slow link."""
    with Network() as network:
        a, b = (network.add().start(f"{ANONYMOUS} --region /{it}") for it in ("eu", "us"))
        wait_for_fleet(a, b)
        run(f"tc -n {a.name} qdisc add dev lan root tbf rate 4mbit burst 32k latency 200ms")
        publisher, first, count = a.connect(), Path(f"{b.name}.lines"), 20_000
        publisher.publish("home/door", "0")
        with first.open("w") as output:
            b.spawn(b.agent.command("recv --since 5m --count 3000 home/door"), stdout=output)
        wait(lambda: first.stat().st_size > 0)
        burst = (p.publish(publisher.version, "home/door", f"{n:01000}") for n in range(1, count))
        publisher.send(b"".join(burst))
        received = a.recv("--since 5m home/door")
        wait(lambda: len(received()), count)
        numbers = [int(it["text"]) for it in received()]
        equal([pair for pair in itertools.pairwise(numbers) if pair[1] != pair[0] + 1], [])


def native_subscribers_receive_any_number_of_topics():
    with Network() as network:
        a, b = (network.add().start(f"{ANONYMOUS} --region /{it}") for it in ("eu", "us"))
        wait_for_fleet(a, b)
        publisher, subscriber = a.connect(), b.connect().subscribe("#")
        wait_for_native_sender(a, "native", subscriber)
        publisher.publish_all((f"unwanted/{number}", "x") for number in range(1200))
        received = b.recv("wanted/+")
        wait(lambda: publisher.publish("wanted/0", "x") or bool(received()))
        # An agent that falls too far behind the new names reports gaps.
        for end in range(250, 5001, 250):
            publisher.publish_all((f"wanted/{number}", "x") for number in range(end - 250, end))
            wait(lambda: len({it["topic"] for it in received()}), end)
        named = b.recv("named")
        wait(lambda: publisher.publish("named", "x") or bool(named()))


def fleet_rules_narrow_a_users_rights():
    Path("policy.toml").write_text(POLICY)
    run("./spinglass ca init example.org --dir ca")
    with Network() as network:
        for name in ("wide", "narrow"):
            run(f"./spinglass ca issue /lab/{name} --ca ca --out {name}")
            network.add(login=accounts.ADMIN).start(
                f"{accounts.AGENT} --identity {name}.key --certificate {name}.crt "
                "--trust ca/ca.crt --policy policy.toml"
            )
        wait_for_fleet(*network.hosts)
        wide, narrow = (agent.connect().subscribe("+/+") for agent in network.hosts)
        equal(narrow.try_publish("down/a", "denied", retain=True).code, 0x87)
        narrow.subscribe("$SYS/broker/gaps")
        narrow.publish("down/a", "denied", 0)
        narrow.publish("up/a", "allowed", retain=True)
        doomed = network.hosts[1].open()
        doomed.send(p.connect(p.V5, "doomed", login=accounts.ADMIN, will=p.Will("down/will")))
        doomed.expect(p.CONNACK)
        doomed.drop()
        equal(texts(wide.drain(narrow)), ["allowed"])
        wide.publish_all([("secret/a", "hidden"), ("down/b", "shown")], retain=True)
        equal(texts(narrow.drain(wide)), ["shown"])
        equal(network.hosts[1].retained(), {"down/b": "shown"})
        equal(sorted(network.hosts[0].retained()), ["down/b", "secret/a", "up/a"])


def a_reload_ends_only_denied_subscriptions_and_removed_users():
    users = Path("users.toml").read_text()
    Path("reloaded.toml").write_text(users)
    with Network() as network:
        options = accounts.AGENT.replace("users.toml", "reloaded.toml")
        (agent,) = network.fleet(1, options, accounts.ADMIN)
        session = {"login": accounts.GUEST, "clean": False, "session_expiry": 600}
        admin, guest = agent.connect(), agent.connect("guest", **session)
        guest.subscribe("a/open", "a/users/guest")
        Path("reloaded.toml").write_text(users.replace("+/open/#", "other"))
        agent.broker.send_signal(signal.SIGHUP)
        wait(lambda: guest.try_publish("other").code, 0)
        admin.publish_all([("a/open", "denied"), ("a/users/guest", "kept")])
        equal(texts(guest.drain(admin)), ["kept"])
        Path("reloaded.toml").write_text(users.replace("users.guest", "users.renamed"))
        agent.broker.send_signal(signal.SIGHUP)
        guest.expelled(0x87, 0x98)
        Path("reloaded.toml").write_text(users)
        renamed = agent.connect(login=("renamed", accounts.GUEST[1]))
        agent.broker.send_signal(signal.SIGHUP)
        renamed.expelled(0x87)
        admin.publish_all([("a/open", "x"), ("a/users/guest", "for the ended session")])
        equal(agent.connect("guest", **session).drain(admin), [])


def a_tls_listener_refuses_plain_clients():
    with Network() as network:
        client = network.add().start(accounts.TLS_ONLY).open()
        client.send(p.connect(p.V5, "plain", login=accounts.ADMIN))
        try:
            answer = client.stream.read(4)
        except ConnectionResetError:
            return
        assert not answer or answer[0] != p.CONNACK or answer[3], answer


if __name__ == "__main__":
    SCENARIOS = scenarios_in(__name__)
    ARGUMENTS = isolate(__doc__, SCENARIOS)
    accounts.write()
    run_all(SCENARIOS, ARGUMENTS, workers=len(SCENARIOS))
