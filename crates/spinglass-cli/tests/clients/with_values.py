"""Sends awkward values in by each front end, and reads them by each other."""

import itertools
import json
import queue
import subprocess
import threading

import paho.mqtt.client as mqtt
from front_ends import AGENTS, DICE, SEED, texts
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties
from waiting import HANG_LIMIT, wait

(AGENT,) = AGENTS
KNOWN = [
    "01234",
    "1.10",
    "12345e7",
    "+15550100",
    "89000000000000000012",
    "9007199254740993",
]
KNOWN += [
    "0.0004",
    "8080",
    "-0",
    "1e-7",
    ".5",
    "5.",
    "True",
    "NULL",
    "nan",
    "0.1000000000000001",
]
KNOWN += ["=1+1", "it's", "a,b", "Ärger", "18446744073709551615"]


def generated():
    digits = "".join(DICE.choices("0019", k=DICE.randint(1, 21)))
    at = DICE.randint(0, len(digits))
    return (
        DICE.choice(["", "", "-", "+"])
        + digits[:at]
        + DICE.choice(["", ".", "e"])
        + digits[at:]
    )


VALUES = KNOWN + [generated() for _ in range(15)]


def characters(text):
    """Parses JSON, and leaves each number as it is written."""
    return json.loads(text, parse_int=str, parse_float=str)


def as_json(value):
    """A program sends a whole number as one, whatever its size."""
    is_whole = value.lstrip("-").isdigit() and str(int(value)) == value
    return value if is_whole else json.dumps(value)


def quoted(value):
    return "'" + value.replace("'", "''") + "'"


def set_by_http(name, value):
    body = f'{{"{name}": {as_json(value)}}}'.encode()
    AGENT.open("self", body, "PATCH", {"content-type": "application/json"}).close()


def set_by_parameter(name, value):
    # As node-postgres does, with no types.
    result = AGENT.sql.pgconn.exec_params(
        f"UPDATE self SET {name} = $1".encode(), [value.encode()]
    )
    assert not result.error_message, result.error_message


SETTERS = {
    "table set": lambda name, value: AGENT.run("table set", "--", name, value),
    "HTTP": set_by_http,
    "psql": lambda name, value: AGENT.sql.execute(
        f"UPDATE self SET {name} = {quoted(value)}"
    ),
    "a parameter": set_by_parameter,
}


def read_attribute(name):
    sql = f"SELECT {name} FROM hosts"
    with AGENT.open("query", sql=sql) as by_query, AGENT.open("sql", sql=sql) as by_sql:
        return {
            "table get": AGENT.run("table get", name).stdout.removesuffix("\n"),
            "query": characters(AGENT.run("query", "--json", sql).stdout)["rows"][0][
                name
            ],
            "/v1/query": characters(by_query.read())["rows"][0][name],
            "/v1/sql": characters(by_sql.read())["rows"][0][0],
            "psql": texts(AGENT.sql, sql)[0][0],
        }


def is_set(name):
    return bool(
        AGENT.get("query", sql=f"SELECT id FROM hosts WHERE {name} IS NOT NULL")["rows"]
    )


def attributes():
    for batch in range(0, len(VALUES), 9):
        values = VALUES[batch : batch + 9]
        for number, (way, setter) in enumerate(SETTERS.items()):
            names = [f"v{batch}_{number}_{at}" for at in range(len(values))]
            for name, value in zip(names, values, strict=True):
                setter(name, value)
            wait(lambda names=names: is_set(names[-1]))
            for name, value in zip(names, values, strict=True):
                found = read_attribute(name)
                # PostgreSQL has its own spelling of a truth value and of a whole float.
                in_sql = {"True": "t"}.get(value, value)
                assert found.pop("psql") in {in_sql, in_sql.removesuffix(".0")}, (
                    way,
                    value,
                )
                assert found.pop("/v1/sql") == {"True": True}.get(value, value), (
                    way,
                    value,
                )
                assert set(found.values()) == {value}, (SEED, way, value, found)
                AGENT.run("table set", name, "null")


def conditions():
    """The values still compare as numbers, also in a column that has had others."""
    for name, earlier, value, condition in [
        (
            "zip",
            "90210",
            "01234",
            "zip = 1234 AND zip < 2000 AND zip = '01234' AND zip LIKE '0%'",
        ),
        (
            "version",
            "1.9",
            "1.10",
            "version = 1.1 AND version < '1.5' AND version * 10 = 11",
        ),
        (
            "level",
            None,
            "10.50",
            "level > 9 AND level > '9' AND level BETWEEN -1 AND 11",
        ),
    ]:
        for setter in SETTERS.values():
            if earlier:
                AGENT.run("table set", name, earlier)
                wait(
                    lambda name=name, earlier=earlier: (
                        is_set(name) and read_attribute(name)["psql"] == earlier
                    )
                )
            setter(name, value)
            wait(
                lambda name=name, value=value: (
                    is_set(name) and set(read_attribute(name).values()) == {value}
                )
            )
            sql = f"SELECT {name} FROM hosts WHERE {condition}"
            assert texts(AGENT.sql, sql) == [[value]], sql
            assert AGENT.get("query", sql=sql)["rows"] == [{name: value}], sql
    AGENT.run("summary install", "levels", "SELECT SUM(level) AS level FROM zone")
    wait(lambda: AGENT.get("sql", sql='SELECT level * 2 FROM "/"')["rows"] == [[21.0]])


def without_quotes():
    """Numbers in JSON and in SQL that a float would change."""
    long = "12345678901234567890123"
    AGENT.sql.execute(f"UPDATE self SET serial = {long}, release = -1.10")
    wait(lambda: is_set("serial"))
    assert texts(AGENT.sql, "SELECT serial, release FROM self") == [[long, "-1.10"]]
    subprocess.run(
        AGENT.words("item put", "parts", "--key=k", "--ttl=10m"),
        input=f'{{"k": "a", "serial": {long}}}'.encode(),
        timeout=HANG_LIMIT,
        check=True,
    )
    wait(lambda: long in AGENT.run("item list", "parts").stdout)


def follow(lines, parse):
    """Returns a queue of the headers that a stream brings."""
    found = queue.Queue()

    def read():
        for line in lines:
            if headers := parse(line):
                found.put(headers)

    threading.Thread(target=read, daemon=True).start()
    return found


def of_event(line):
    return line.startswith(b"data:") and characters(line[5:]).get("headers")


def headers():
    client, by_mqtt = (
        mqtt.Client(mqtt.CallbackAPIVersion.VERSION2, protocol=mqtt.MQTTv5),
        queue.Queue(),
    )
    client.on_message = lambda _, __, message: by_mqtt.put(
        dict(message.properties.UserProperty)
    )
    client.connect("127.0.0.1", int(AGENT.mqtt_port[0]))
    client.subscribe("events", 1)
    client.loop_start()

    def by_client(value):
        properties = Properties(PacketTypes.PUBLISH)
        properties.UserProperty = ("v", value)
        client.publish("events", "x", 1, properties=properties).wait_for_publish(
            HANG_LIMIT
        )

    def by_http(value):
        given = {"spinglass-headers": f'{{"v": {as_json(value)}}}'}
        AGENT.open("topics/events", b"x", headers=given).close()

    def by_command(value):
        AGENT.run("send", "events", "x", f"--header=v={value}")

    stream = AGENT.open("topics/events", json="true")
    with subprocess.Popen(
        AGENT.words("recv", "events", "--json"), stdout=subprocess.PIPE
    ) as recv:
        try:
            readers = {
                "recv": follow(
                    recv.stdout, lambda line: characters(line).get("headers")
                ),
                "HTTP": follow(stream, of_event),
                "MQTT": by_mqtt,
            }
            wait(
                lambda: (
                    by_command("ready")
                    or not any(it.empty() for it in readers.values())
                )
            )
            for send, value in itertools.product(
                [by_command, by_http, by_client], VALUES
            ):
                send(value)
                for name, reader in readers.items():
                    while (found := reader.get(timeout=HANG_LIMIT)["v"]) == "ready":
                        continue
                    assert found == value, (SEED, send.__name__, name, value, found)
        finally:
            recv.terminate()


attributes()
conditions()
without_quotes()
headers()
