"""Retained messages, wills and sessions under kills, restarts and partitions."""

import json
import os
import random
import signal
import time

import packets as p
from client import texts
from runner import equal, isolate, run, run_all, scenarios_in, wait
from testbed import ANONYMOUS, STOPPED, Network, wait_for_fleet

DURABLE = ANONYMOUS + " --data-dir {name}"


def retain(agent, **values):
    agent.connect().publish_all(values.items(), retain=True)


def device(agent, name):
    """A client whose retained status, on the topic of its name, is `online` or `offline`."""
    client = agent.connect(name, will=p.Will(name, retain=True))
    client.publish(name, "online", retain=True)
    return client


def agree(agents, **values):
    wait(lambda: [agent.retained() for agent in agents], [values] * len(agents), pause=0.5)


def history(watcher, agents):
    """The payloads that a watcher has not read yet, by topic, up to a sentinel from each agent."""
    found = {}
    for agent in agents:
        for message in watcher.drain(agent.connect()):
            found.setdefault(message.topic, []).append(message.text)
    return found


def sees(watcher, **values):
    """Waits until these are the latest payloads that the watcher got."""
    latest = {}

    def observe():
        latest.update((it.topic, it.text) for it in watcher.drain() if it.topic in values)
        return latest

    wait(observe, values)


def wait_for_partition(*sides):
    """Waits until each side has given up the others, which takes 12 s."""
    for side in sides:
        wait_for_fleet(*side)


def retained_messages_agree_after_a_partition():
    with Network() as network:
        a, b, c = agents = network.fleet(3, DURABLE)
        before = dict.fromkeys(("kept", "gone_a", "gone_c", "by_a", "by_c", "revived"), "old")
        retain(b, **before)
        agree(agents, **before)
        watchers = [it.connect().subscribe("+", options=1 | p.NO_RETAINED) for it in (a, c)]
        c.cut()
        retain(a, gone_a="", by_c="early", new_a="a", revived="")
        retain(c, gone_c="", by_a="early", new_c="c")
        wait_for_partition([a, b], [c])
        retain(a, by_a="late")
        retain(c, by_c="late", revived="late")
        c.heal()
        after = {"by_a": "late", "by_c": "late", "revived": "late", "new_a": "a", "new_c": "c"}
        agree(agents, kept="old", **after)
        for watcher in watchers:
            sees(watcher, gone_a="", gone_c="", **after)
        newcomer = network.add().start(ANONYMOUS)
        equal(newcomer.retained(), {"kept": "old", **after})


def retained_messages_survive_a_restart_of_all():
    with Network() as network:
        a, b, c = agents = network.fleet(3, DURABLE)
        retain(c, kept="1", gone="1", changed="1", stale="1")
        retain(c, gone="", changed="2")
        device(a, "lamp")
        b.connect("durable", clean=False, session_expiry=600).disconnect()
        agree(agents, kept="1", changed="2", stale="1", lamp="online")
        # Only the disk of a can have these writes.
        a.cut()
        retain(a, last="1", stale="")
        for agent in agents:
            agent.kill()
        a.heal()
        for agent in reversed(agents):
            agent.start()
        agree(agents, kept="1", changed="2", last="1", lamp="offline")
        assert b.connect("durable", clean=False).connack.present


def an_old_disk_does_not_bring_back_a_deleted_message():
    with Network() as network:
        a, b, c = agents = network.fleet(3, DURABLE)
        retain(c, gone="1", kept="1")
        agree(agents, gone="1", kept="1")
        c.cut()
        retain(c, marker="1")
        c.kill()
        c.heal()
        retain(a, gone="")
        agree([a, b], kept="1")
        # The deletion must outlive its author, and a restart of its only other holder.
        a.kill()
        watcher = b.stop().start().connect().subscribe("gone")
        c.start()
        # The marker shows that b has merged the old disk.
        wait(lambda: "marker" in b.retained())
        equal(b.retained(), {"kept": "1", "marker": "1"})
        agree([b, c], kept="1", marker="1")
        assert "1" not in texts(watcher.drain())


def retained_messages_outlive_their_agent_without_disks():
    with Network() as network:
        a, b = network.fleet(2)
        retain(a, kept="1")
        agree([b], kept="1")
        a.kill()
        equal(network.add().start(ANONYMOUS).retained(), {"kept": "1"})


def the_latest_write_wins_under_random_failures():
    # SEEDS is one seed, as 17, or a range, as 0..10, whose first seed counts.
    chance = random.Random(os.environ.get("SEEDS", "1").split("..")[0])
    with Network() as network:
        agents, latest = network.fleet(3, DURABLE), {}
        for step in range(12):
            victim, event = chance.choice(agents), chance.choice(["cut", "cut", "heal", "kill"])
            getattr(victim, event)()
            if event == "kill":
                victim.start()
            for agent in agents:
                writes = {f"t{n}": chance.choice(["", str(step)]) for n in range(60)}
                writes = dict(chance.sample(sorted(writes.items()), 5))
                retain(agent, **writes)
                latest |= writes
                # Across a partition, only the clock orders writes.
                time.sleep(0.3)
        for agent in agents:
            agent.heal()
        agree(agents, **{topic: text for topic, text in latest.items() if text})


def each_will_goes_out_once_after_a_kill():
    with Network() as network:
        a, b, c = agents = network.fleet(3, DURABLE)
        topics = [f"will/{number:02}" for number in range(100)]
        for number, topic in enumerate(topics):
            c.connect(version=(p.V3, p.V5)[number % 2], will=p.Will(topic, retain=number < 50))
        c.connect(will=p.Will("will/left")).disconnect()
        watchers = [agent.connect().subscribe("will/+") for agent in (a, b)]
        for watcher in watchers:
            equal(history(watcher, [c]), {})
        c.kill()
        for watcher in watchers:
            equal(sorted(it.topic for it in watcher.messages(100)), topics)
        # Neither the other survivor nor the restarted agent may repeat one.
        c.start()
        wait_for_fleet(*agents)
        agree(agents, **dict.fromkeys(topics[:50], "offline"))
        for watcher in watchers:
            equal(history(watcher, agents), {})


def a_quick_restart_does_not_swallow_wills():
    with Network() as network:
        a, b = agents = network.fleet(2, DURABLE)
        b.connect(will=p.Will("plain"))
        device(b, "lost")
        device(b, "back")
        agree(agents, lost="online", back="online")
        watcher = a.connect().subscribe("plain", "lost", options=1 | p.NO_RETAINED)
        b.kill()
        device(b.start(), "back")
        equal(sorted(it.topic for it in watcher.messages(2)), ["lost", "plain"])
        wait_for_fleet(*agents)
        agree(agents, lost="offline", back="online")
        equal(history(watcher, agents), {})


def a_device_that_moved_after_a_kill_is_online():
    with Network() as network:
        a, b, c = agents = network.fleet(3, DURABLE)
        for name in ("quick", "slow", "lost"):
            device(c, name)
        agree(agents, quick="online", slow="online", lost="online")
        watcher = b.connect().subscribe("+")
        c.kill()
        device(a, "quick")
        agree([a, b], quick="online", slow="offline", lost="offline")
        device(a, "slow")
        agree([a, b], quick="online", slow="online", lost="offline")
        sees(watcher, quick="online", slow="online", lost="offline")
        # The old wills are still on this agent's disk.
        c.start()
        wait_for_fleet(*agents)
        agree(agents, quick="online", slow="online", lost="offline")
        found = history(watcher, agents)
        assert "offline" not in found.get("quick", []) + found.get("slow", []), found


def a_device_that_moved_in_a_partition_is_online():
    with Network() as network:
        a, b, c = agents = network.fleet(3, DURABLE)
        old = {name: device(c, name) for name in ("noticed", "unnoticed")}
        agree(agents, noticed="online", unnoticed="online")
        watchers = [agent.connect().subscribe("+") for agent in (b, c)]
        c.cut()
        new = [device(a, name) for name in old]
        wait_for_partition([a, b], [c])
        # This will is published later than the new status, and still must lose.
        old["noticed"].drop()
        agree([c], noticed="offline", unnoticed="online")
        c.heal()
        old["unnoticed"].expelled(0x8E)
        agree(agents, noticed="online", unnoticed="online")
        for watcher in watchers:
            sees(watcher, noticed="online", unnoticed="online")
        for client in new:
            client.ping()


def a_connected_device_is_online_again_after_the_heal():
    with Network() as network:
        a, b, c = agents = network.fleet(3, DURABLE)
        here, there, lost = device(a, "here"), device(c, "there"), device(c, "lost")
        agree(agents, here="online", there="online", lost="online")
        watchers = [agent.connect().subscribe("+") for agent in agents]
        c.cut()
        agree([a, b], here="online", there="offline", lost="offline")
        agree([c], here="offline", there="online", lost="online")
        lost.drop()
        c.heal()
        agree(agents, here="online", there="online", lost="offline")
        for watcher in watchers:
            sees(watcher, here="online", there="online", lost="offline")
        # The wills are still armed, at their own agent and at the others.
        here.drop()
        there.ping()
        c.kill()
        agree([a, b], here="offline", there="offline", lost="offline")


def lost_messages_are_reported():
    with Network() as network:
        a, b = network.fleet(2, ANONYMOUS + " --mqtt-history 4MiB --history-max 16MiB")
        publisher, subscriber = a.connect(), b.connect().subscribe("data")
        notices = b.connect().subscribe("$SYS/broker/gaps")
        equal(notices.drain(publisher), [])
        assert not b.has_mqtt_alarm()
        b.cut()
        publisher.publish_all(("data", f"{number:1000}") for number in range(100))
        wait_for_partition([a], [b])
        # An acknowledged message may still be in the send queue, which can hold all of these.
        witness = a.connect().subscribe("data", options=0)
        for start in range(100, 500, 20):
            publisher.publish_all(("data", f"{it:50000}") for it in range(start, start + 20))
            equal([witness.message().topic for _ in range(20)], ["data"] * 20)
        # The buffers can hold all 20 MB too, for as long as others may request repairs.
        wait(lambda: a.metric("buffered_bytes") < 10_000_000)
        b.heal()
        wait_for_fleet(a, b)
        numbers = [int(text) for text in texts(subscriber.drain(publisher))]
        equal(numbers, sorted(set(numbers)))
        assert len(numbers) < 500, "the partition was too short to lose messages"
        missed = sum(json.loads(text)["messages"] for text in texts(notices.drain()))
        equal(len(numbers) + missed, 500)
        wait(b.has_mqtt_alarm)


def light_traffic_outlasts_a_partition():
    with Network() as network:
        a, b, c = network.fleet(3)
        plain, member = (c.connect().subscribe(it) for it in ("data", "$share/g/data"))
        publisher = a.connect()
        wait(lambda: publisher.publish("data", "") or bool(member.drain()))
        c.cut()
        for number in range(150):
            publisher.publish("data", str(number))
            time.sleep(0.1)
        c.heal()
        wait_for_fleet(a, b, c)
        equal([int(it) for it in texts(plain.drain(publisher)) if it], list(range(150)))
        found = {""}
        wait(lambda: found.update(texts(member.drain())) or len(found), 151)


def a_resumed_agent_does_not_act_for_a_device_that_has_moved():
    with Network() as network:
        a, b = network.fleet(2)
        old = device(b, "lamp")
        agree([a, b], lamp="online")
        b.broker.send_signal(signal.SIGSTOP)
        old.send(p.publish(p.V5, "lamp", "stale", 0, retain=True))
        retry = b.open()
        retry.send(p.connect(p.V5, "lamp", will=p.Will("lamp", retain=True)))
        retry.close()
        wait_for_partition([a])
        new = device(a, "lamp")
        b.broker.send_signal(signal.SIGCONT)
        old.ended()
        wait_for_fleet(a, b)
        new.drain(b.connect())
        agree([a, b], lamp="online")
        new.ping()


def a_new_agent_is_ready_only_with_all_retained_messages():
    with Network() as network:
        (a,) = network.fleet(1)
        retain(a, **{f"t{number}": "x" * 20_000 for number in range(250)})
        run(f"tc -n {a.name} qdisc add dev lan root tbf rate 4mbit burst 32k latency 200ms")
        b = network.add().start(ANONYMOUS)
        wait(lambda: '"ready"' in b.get("/readyz"))
        a.kill()
        equal(len(b.retained()), 250)


def a_new_agent_serves_clients_while_it_fetches_retained_messages():
    with Network() as network:
        (a,) = network.fleet(1)
        retain(a, **{f"t{number}": "x" * 20_000 for number in range(250)})
        # They need 80 s.
        run(f"tc -n {a.name} qdisc add dev lan root tbf rate 500kbit burst 32k latency 200ms")
        b = network.add().start(ANONYMOUS)
        subscriber = b.connect("display", clean=False, session_expiry=600).subscribe("local", "t7")
        b.connect().publish("local", "first")
        assert "first" in texts(subscriber.drain())
        assert b.is_fetching()
        run(f"tc -n {a.name} qdisc del dev lan root")
        wait(b.is_fetching, False)
        equal(len(b.retained()), 250)


def acknowledged_messages_outlast_a_kill_in_a_partition():
    with Network() as network:
        a, b = network.fleet(2, DURABLE)
        session = {"clean": False, "session_expiry": 600}
        far = a.connect().subscribe("sales")
        b.connect("near", **session).subscribe("sales").disconnect()
        native = a.recv("sales")
        wait(lambda: b.connect().publish("sales", "", 0) or bool(native()))
        b.cut()
        sent = [str(number) for number in range(150)]
        for start in range(0, 150, 50):
            b.connect("").publish_all(("sales", text) for text in sent[start : start + 50])
            b.kill()
            b.start()
        b.heal()
        wait_for_fleet(a, b)
        for subscriber in (far, b.connect("near", **session)):
            equal([it for it in texts(subscriber.drain(b.connect())) if it], sent)
        wait(lambda: [it["text"] for it in native() if it["text"]], sent)


def other_clients_get_no_will_of_a_device_that_has_stayed():
    with Network() as network:
        a, b = network.fleet(2)
        received = a.recv("will/+")
        wait(lambda: b.connect().publish("will/probe", "probe") or bool(received()))
        a.connect(will=p.Will("will/stayed"))
        witness = b.connect().subscribe("will/stayed")
        # Its item follows that of the will.
        retain(a, marker="1")
        agree([b], marker="1")
        time.sleep(2)
        b.cut()
        equal(witness.message().topic, "will/stayed")
        b.heal()
        wait_for_fleet(a, b)
        b.connect().publish("will/stayed", "after")
        wait(lambda: received()[-1]["text"], "after")
        equal({it["text"] for it in received()}, {"probe", "after"})


def a_light_publisher_does_not_wait_behind_a_heavy_one():
    with Network() as network:
        # At this pace, a large message needs four minutes to reach the other agent.
        a, b = network.fleet(2, ANONYMOUS + " --pace 8192")
        near, far = (agent.connect().subscribe("large") for agent in (a, b))
        for _ in range(3):
            a.connect().send(p.publish(p.V5, "large", "x" * 2_000_000, 0))
        near.messages(3)
        light = a.connect()
        for _ in range(10):
            light.publish("small", "x")
        equal(len(far.drain()), 0)


def a_full_disk_raises_an_alarm_and_is_written_again_later():
    with Network() as network:
        os.mkdir("small")
        run("mount -t tmpfs -o size=512k,mode=700 tmpfs small")
        (a,) = network.fleet(1, ANONYMOUS + " --data-dir small")
        values = {"before": "1", "large": "x" * 1_000_000, "after": "2"}
        retain(a, **values)
        wait(lambda: 'kind="mqtt_disk"' in a.get("/metrics"))
        run("mount -o remount,size=8m small")
        wait(lambda: os.path.getsize("small/state.mqtt") > 1_000_000)
        a.kill()
        assert a.start().retained() == values


def a_stopping_agent_notifies_clients_and_publishes_wills():
    with Network() as network:
        a, b = network.fleet(2)
        watcher = a.connect().subscribe("lamp")
        client = device(b, "lamp")
        b.broker.terminate()
        client.expelled(0x8B)
        equal(texts(watcher.messages(2)), ["online", "offline"])
        equal(b.broker.wait(), STOPPED)
        wait_for_fleet(a)
        equal(watcher.drain(), [])
        equal(a.retained(), {"lamp": "offline"})


if __name__ == "__main__":
    SCENARIOS = scenarios_in(__name__)
    run_all(SCENARIOS, isolate(__doc__, SCENARIOS), workers=len(SCENARIOS))
