"""The scenarios of compare.py. Each returns what its clients observed."""

from accounts import GUEST
from client import unique
from packets import V3, V5
from runner import wait

SCENARIOS = []
# By scenario and version: the result at mosquitto, and at two agents.
DIFFERENCES = {}


def scenario(versions=(V3, V5), transports=("tcp",), without="", differs=None, v3=None, v5=None):
    """`without` names a library that cannot run it. The other arguments are differences."""

    def register(function):
        SCENARIOS.append((function, versions, transports, without))
        for version, results in ((V3, v3 or differs), (V5, v5 or differs)):
            if results:
                DIFFERENCES[function.__name__, version] = results
        return function

    return register


@scenario(transports=("tcp", "tls", "ws", "wss"))
def each_qos(s):
    subscribers = [s.subscribe("~/+", qos=qos) for qos in (0, 1)]
    results = [it.answer for it in subscribers]
    for qos in (0, 1, 2):
        results += [s.publish("~/a", qos=qos), *map(s.message, subscribers)]
    return results


@scenario(transports=("tcp", "tls", "ws", "wss"))
def payloads(s):
    subscriber = s.subscribe("~/#")
    # With 100 kB, some libraries stall against mosquitto by WebSocket or TLS.
    for payload in (b"", bytes(range(256)) * 40):
        s.publish("~/küche 1", payload)
    return s.drain(subscriber)


@scenario()
def wildcards(s):
    subscriber = s.subscribe("~/+/temp", "~/all/#", "~/end")
    for topic in ("~/a/temp", "~//temp", "~/a/b/temp", "~/all", "~/all/a/b", "~/All"):
        s.publish(topic)
    return s.drain(subscriber)


@scenario()
def retained_messages(s):
    early = s.subscribe("~/#")
    for topic, payload in (("~/a", b"1"), ("~/a", b"2"), ("~/b", b"3"), ("~/b", b"")):
        s.publish(topic, payload, retain=True)
    return s.drain(early), s.drain(s.subscribe("~/#"))


@scenario()
def wills(s):
    watcher = s.subscribe("~/#")
    s.publish("~/a", will=f"{s.root}/disconnected")
    s.subscribe("~/none", at=s.far, will=f"{s.root}/dropped").end("drop")
    return s.message(watcher), s.message(watcher), s.drain(watcher), s.drain(s.subscribe("~/#"))


def resume(s, at):
    s.visit("~/a", name=s.root, persistent=True)
    s.publish("~/a", b"queued")
    return s.drain(s.subscribe("~/end", name=s.root, persistent=True, at=at))


@scenario()
def persistent_session(s):
    return resume(s, s.near)


@scenario(versions=[V5])
def properties_and_mixed_versions(s):
    subscribers = [s.subscribe("~/a", version=version) for version in (V3, V5)]
    s.publish("~/a", properties=True)
    s.publish("~/a", version=V3)
    return [s.message(it) for it in subscribers * 2]


@scenario()
def shared_subscription(s):
    members = [s.subscribe("$share/g/~/job", "~/end", at=at) for at in (s.near, s.far)]
    for number in range(6):
        s.publish("~/job", b"%d" % number)
    wait(lambda: sum(it.events["message"].qsize() for it in members) >= 6)
    return sorted(message for it in members for message in s.drain(it))


@scenario()
def rights_filter_deliveries(s):
    name = unique()
    guest = s.subscribe("~/#", login=GUEST, name=name)
    for topic in ("open/a", "secret", "users/guest", "users/admin", f"clients/{name}", "clients/x"):
        s.publish(f"~/{topic}")
    s.publish("~/open/b", login=GUEST)
    return [message.replace(name, "own") for message in s.drain(guest, "~/open/end")]


@scenario(transports=("tcp", "tls"))
def wrong_password(s):
    return s.publish("~/a", login=("admin", "wrong"))


@scenario()
def no_login(s):
    return s.publish("~/a", login=())


@scenario()
def unauthorized_publish(s):
    watcher = s.subscribe("~/#")
    s.publish("~/secret", login=GUEST, qos=0)
    return s.publish("~/secret", login=GUEST), s.drain(watcher)


@scenario(v3=([1, 1], [1, 0x80]), v5=([1, 1], [1, 0x87]))
def unauthorized_filter(s):
    return s.subscribe("~/open", "~/secret", login=GUEST).answer


@scenario()
def qos_2_subscription(s):
    subscriber = s.subscribe("~/a", qos=2)
    s.publish("~/a", qos=2)
    return subscriber.answer, s.message(subscriber)


@scenario(v5=(2, 1))
def overlapping_filters(s):
    subscriber = s.subscribe("~/+", "~/a")
    s.publish("~/a")
    return len(s.drain(subscriber))


@scenario(v5=(0x10, 0))
def no_subscriber(s):
    return s.publish("~/a")


@scenario()
def session_at_another_agent(s):
    return resume(s, s.far)


# mosquitto_sub always reconnects, and would take its id back.
@scenario(without="mosquitto-clients")
def takeover_at_another_agent(s):
    watcher = s.subscribe("~/#")
    old = s.subscribe("~/none", at=s.far, name=s.root, will=f"{s.root}/a")
    s.subscribe("~/none", name=s.root)
    wait(old.is_closed.is_set)
    return s.drain(watcher)


@scenario(differs=([], ["~/a=x q1"]))
def same_id_for_two_users(s):
    s.visit("~/a", name=s.root, persistent=True)
    s.visit("~/open", name=s.root, login=GUEST)
    s.publish("~/a")
    return s.drain(s.subscribe("~/end", name=s.root, persistent=True))


@scenario(v3=(0, "closed"), v5=(0x10, 0x90))
def long_topic(s):
    return s.publish("~/" + "x" * 256)


@scenario(v5=(0x10, 0x87))
def reserved_topic(s):
    return s.publish("&~")


@scenario(versions=[V3], v3=(0, "closed"))
def large_packet(s):
    return s.publish("~/a", bytes(8 << 20))


@scenario()
def broker_statistics(s):
    return len(s.drain(s.subscribe("$SYS/broker/version", "~/end")))
