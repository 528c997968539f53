"""Retained messages, wills and sessions under kills, restarts and partitions."""

import json
import os
import random
import time

import packets as p
from client import texts
from runner import by_name, equal, isolate, run_all, wait
from testbed import ANONYMOUS, Network, wait_for_fleet

DURABLE = ANONYMOUS + " --data-dir {name}"
# The exit status after a clean stop by SIGTERM.
STOPPED = 130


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
        assert not b.connect("durable", clean=False).connack.present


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
        b.broker.terminate()
        wait(b.broker.poll, STOPPED)
        watcher = b.start().connect().subscribe("gone")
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
    chance = random.Random(os.environ.get("MQTT_TEST_SEED", "1"))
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
        a, b = network.fleet(2)
        publisher, subscriber = a.connect(), b.connect().subscribe("data")
        notices = b.connect().subscribe("$SYS/broker/gaps")
        equal(notices.drain(publisher), [])
        assert not b.has_mqtt_alarm()
        b.cut()
        publisher.publish_all(("data", f"{number:1000}") for number in range(500))
        wait_for_partition([a], [b])
        b.heal()
        wait_for_fleet(a, b)
        numbers = [int(text) for text in texts(subscriber.drain(publisher))]
        equal(numbers, sorted(set(numbers)))
        assert len(numbers) < 500, "the partition was too short to lose messages"
        assert isinstance(json.loads(notices.message().text), dict)
        wait(b.has_mqtt_alarm)


def a_stopping_agent_notifies_clients_and_publishes_wills():
    with Network() as network:
        a, b = network.fleet(2)
        watcher = a.connect().subscribe("lamp")
        client = device(b, "lamp")
        b.broker.terminate()
        client.expelled(0x8B)
        equal(texts(watcher.messages(2)), ["online", "offline"])
        wait(b.broker.poll, STOPPED)
        wait_for_fleet(a)
        equal(watcher.drain(), [])
        equal(a.retained(), {"lamp": "offline"})


if __name__ == "__main__":
    SCENARIOS = by_name(
        a_connected_device_is_online_again_after_the_heal,
        a_device_that_moved_after_a_kill_is_online,
        a_device_that_moved_in_a_partition_is_online,
        each_will_goes_out_once_after_a_kill,
        a_quick_restart_does_not_swallow_wills,
        retained_messages_agree_after_a_partition,
        retained_messages_survive_a_restart_of_all,
        an_old_disk_does_not_bring_back_a_deleted_message,
        retained_messages_outlive_their_agent_without_disks,
        the_latest_write_wins_under_random_failures,
        lost_messages_are_reported,
        a_stopping_agent_notifies_clients_and_publishes_wills,
    )
    run_all(SCENARIOS, isolate(__doc__).only, workers=len(SCENARIOS))
