"""Compares the answers of all front ends and of a real PostgreSQL to generated queries."""

import json
import os
import subprocess
import tempfile
from contextlib import contextmanager
from pathlib import Path

import psycopg
from front_ends import AGENTS, DICE, SEED, Refused, texts
from waiting import wait

QUERIES = 1500
COLUMNS = "id text, zone text, users bigint, heat float8, role text, ready boolean"
# As they are typed. `None` leaves the attribute out.
VALUES = {
    "users": ["40", "7", "0", "-3", "9007199254740993", None],
    "heat": ["0.50", "2.5", "10.25", "-1.5", "2.0", None],
    "role": ["web", "Web", "db_1", "50%", "Ärger", None],
    "ready": ["true", "false", "true", "false", "true", None],
}
SUMMARIES = (
    "MIN(users) AS users, MAX(heat) AS heat, UNION(role) AS role, ANY(ready) AS ready"
)
ORDERINGS = ["=", "<>", "<", "<=", ">", ">="]
TEXTS = ["'web'", "'Web'", "'db_1'", "''", "'w'", "'40'", "'Ärger'"]
PATTERNS = [
    "'web'",
    "'W%'",
    "'%e_'",
    r"'db\_1'",
    r"'50\%'",
    "'_rger'",
    "'%'",
    "'d!_%' ESCAPE '!'",
]


def pick(*choices):
    choice = DICE.choice(choices)
    return choice() if callable(choice) else choice


def whole(depth):
    if depth == 0:
        return pick("users", "users", "2", "7", "40")
    other = whole(depth - 1)
    return pick(
        other,
        lambda: f"({other} {pick('+', '-')} {whole(0)})",
        lambda: f"({other} {pick('/', '%')} {pick('2', '-4')})",
        lambda: (
            f"{pick('LEAST', 'GREATEST', 'COALESCE', 'NULLIF')}({other}, {whole(0)})"
        ),
        lambda: f"ABS({other})",
        lambda: f"LENGTH({text(depth - 1)})",
        lambda: f"CAST({real(depth - 1)} AS INTEGER)",
        lambda: f"CASE WHEN {condition(depth - 1)} THEN {other} END",
    )


def real(depth):
    if depth == 0:
        return "heat"
    other = real(depth - 1)
    return pick(
        other,
        lambda: f"({other} {pick('+', '-', '*', '/')} {pick('2', '0.25')})",
        lambda: f"{pick('ABS', 'CEIL', 'FLOOR', 'ROUND')}({other})",
        lambda: f"{pick('LEAST', 'GREATEST', 'COALESCE')}({other}, {pick('2', '0.5')})",
    )


def text(depth):
    if depth == 0:
        return pick("role", "role", "id", "zone")
    other = text(depth - 1)
    return pick(
        other,
        lambda: (
            f"({other} || {pick(lambda: text(0), 'users', 'ready', 'users + 1', 'heat * 2', *TEXTS)})"
        ),
        lambda: f"{pick('LOWER', 'UPPER', 'TRIM')}({other})",
        lambda: (
            f"SUBSTR({other}, {DICE.randint(-2, 3)}{pick('', ', 0', ', 2', ', 4')})"
        ),
        lambda: f"REPLACE({other}, {pick(*TEXTS)}, 'x')",
        lambda: f"COALESCE({other}, {pick(*TEXTS)})",
        lambda: f"CAST({pick('users', 'ready', 'heat * 2')} AS TEXT)",
    )


def comparison(depth):
    operand, literals = pick(
        lambda: (
            whole(depth),
            ["40", "'40'", "' 7'", "0", "6.5", "9007199254740992", "NULL"],
        ),
        lambda: (real(depth), ["0.5", "'2.5'", "'9'", "2", "'2'", "-1", "NULL"]),
        lambda: (text(depth), [*TEXTS, "NULL"]),
        lambda: ("ready", ["TRUE", "FALSE", "'t'", "'no'", "'true'"]),
    )
    one, other, negation = pick(*literals), pick(*literals), pick("", "NOT ")
    return pick(
        f"{operand} {pick(*ORDERINGS)} {one}",
        f"{one} {pick(*ORDERINGS)} {operand}",
        f"{operand} {negation}IN ({one}, {other})",
        f"{operand} {negation}BETWEEN {one} AND {other}",
        f"{operand} IS {negation}NULL",
    )


def condition(depth):
    if depth == 0:
        return pick(
            lambda: comparison(0), lambda: comparison(0), "ready", "ready IS NOT TRUE"
        )
    return pick(
        lambda: comparison(depth),
        lambda: comparison(depth - 1),
        lambda: f"{text(depth - 1)} {pick('', 'NOT ')}LIKE {pick(*PATTERNS)}",
        lambda: f"NOT ({condition(depth - 1)})",
        lambda: f"({condition(depth - 1)} {pick('AND', 'OR')} {condition(depth - 1)})",
    )


def expression():
    depth = DICE.randint(0, 2)
    return pick(lambda: whole(depth), lambda: real(depth), lambda: text(depth), "ready")


def query():
    sql = f"SELECT id, {expression()} AS x FROM hosts"
    if DICE.random() < 0.8:
        sql += f" WHERE {condition(DICE.randint(0, 2))}"
    key = pick("2", "x", "users", "heat", "role", "ready")
    order = pick("", " DESC", " ASC NULLS FIRST", " DESC NULLS LAST")
    return f"{sql} ORDER BY {key}{order}, 1{pick('', '', ' LIMIT 1', ' LIMIT 3')}"


@contextmanager
def postgresql():
    """A server that listens only on a socket in its own folder. It refuses to run as root."""
    programs = max(Path("/usr/lib/postgresql").glob("*/bin/initdb")).parent
    account = {"user": "postgres"} if os.geteuid() == 0 else {}
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        os.chmod(folder, 0o777)
        data, quiet = (
            f"{folder}/data",
            {"cwd": folder, "stdout": subprocess.DEVNULL, **account},
        )
        creation = [
            "-D",
            data,
            "-U",
            "me",
            "-A",
            "trust",
            "-N",
            "-E",
            "UTF8",
            "--locale=C",
        ]
        subprocess.run([programs / "initdb", *creation], check=True, **quiet)
        words = [programs / "postgres", "-D", data, "-h", "", "-k", folder, "-F"]
        with subprocess.Popen(words, stderr=subprocess.DEVNULL, **quiet) as server:
            place = f"host={folder} user=me dbname=postgres"
            try:
                wait(
                    lambda: psycopg.pq.PGconn.ping(place.encode()) == psycopg.pq.Ping.OK
                )
                with psycopg.connect(place, autocommit=True) as connection:
                    yield connection
            finally:
                server.terminate()


def plain(cell):
    """The same form for a value in JSON and as psql prints it."""
    if isinstance(cell, bool):
        return "t" if cell else "f"
    for read in int, float:
        try:
            return read(str(cell))
        except ValueError:
            continue
    return cell


def of_hosts(answer):
    assert answer["whole"], answer
    return [[row.get(name) for name in answer["columns"]] for row in answer["rows"]]


def answers(sql, front_ends):
    """The rows that each front end finds, unless it refuses."""
    found = {}
    for name, ask in front_ends.items():
        try:
            found[name] = [[plain(cell) for cell in row] for row in ask(sql)]
        except Refused:
            continue
    return found


def fill(peer):
    peer.execute(f"CREATE TABLE hosts ({COLUMNS})")
    for values in VALUES.values():
        DICE.shuffle(values)
    for agent, row in zip(AGENTS, zip(*VALUES.values(), strict=True), strict=True):
        for name, value in zip(VALUES, row, strict=True):
            agent.run("table set", "--", name, value or "null")
        place = texts(agent.sql, "SELECT name, zone FROM self")[0]
        peer.execute(
            "INSERT INTO hosts VALUES (%s, %s, %s, %s, %s, %s)", [*place, *row]
        )


def compare_spellings(front_ends):
    """Columns that no type of PostgreSQL holds: numbers that keep their characters."""
    columns = {
        "twice": ["1.10", "1.9", "1.1", "2.0"],
        "once": ["1.10", "1.20", "2.5"],
        "level": ["2.0", "0.50", "3"],
        "zip": ["1234", "5", "6"],
        "flag": ["True", "false", "TRUE"],
    }
    for name, values in columns.items():
        for agent, value in zip(AGENTS, values, strict=False):
            agent.run("table set", name, value)
    front_ends = {it: ask for it, ask in front_ends.items() if it != "PostgreSQL"}

    def found(condition):
        rows = answers(f"SELECT id FROM hosts WHERE {condition}", front_ends)
        assert len(rows) == len(front_ends), condition
        return {" ".join(sorted(row[0] for row in it)) for it in rows.values()}

    wait(lambda: found("twice > 0") == {"h0 h1 h2 h3"})
    wait(lambda: found("level + once + zip > 0 AND flag IS NOT NULL") == {"h0 h1 h2"})
    for condition, expected in [
        ("twice = '1.10'", "h0"),
        ("twice <> '1.10'", "h1 h2 h3"),
        ("twice > '1.1'", "h1 h3"),
        ("twice BETWEEN '1' AND '1.1'", "h0 h2"),
        ("twice = '2' AND twice LIKE '2.0'", "h3"),
        ("'v' || level = 'v2.0' AND CAST(level AS TEXT) = '2.0'", "h0"),
        ("TRIM(level) IN ('0.50', '3')", "h1 h2"),
        ("flag LIKE 'true' AND SUBSTR(flag, 1, 3) = 'tru'", "h0 h2"),
        ("flag || 'x' = 'falsex'", "h1"),
        ("twice IN ('1.10', '1.9')", "h0 h1"),
        ("twice = 1.1", "h0 h2"),
        ("once = '1.10'", "h0"),
        ("'1.10' = once", "h0"),
        ("once = '1.1' OR once = '2.50'", ""),
        ("once NOT IN ('1.10', '2.5', '1.2')", "h1"),
        ("once >= '1.2'", "h1 h2"),
        ("once LIKE '%0'", "h0 h1"),
        ("LENGTH(once) = 4", "h0 h1"),
        ("'v' || once || '-x' = 'v1.10-x'", "h0"),
        ("CAST(once AS TEXT) = '1.20'", "h1"),
        ("COALESCE(once, 'none') = '1.20'", "h1"),
        ("zip = '01234'", ""),
        ("flag = 'true'", "h0 h2"),
        ("UPPER(flag) = 'TRUE'", "h0 h2"),
    ]:
        assert found(condition) == {expected}, (condition, found(condition))
    sql = "SELECT id FROM hosts WHERE twice > 0 ORDER BY twice, id"
    for name, rows in answers(sql, front_ends).items():
        assert rows == [["h2"], ["h0"], ["h1"], ["h3"]], name
    joined = "SELECT COALESCE(level, 'none') || '' FROM hosts WHERE id = 'h1'"
    assert AGENTS[0].sql.execute(joined).fetchall() == [("0.50",)]


def main():
    agent = AGENTS[0]
    with postgresql() as peer:
        fill(peer)
        agent.run("summary install", "bounds", f"SELECT {SUMMARIES} FROM zone")
        front_ends = {
            "PostgreSQL": lambda sql: texts(peer, sql),
            "psql": lambda sql: texts(agent.sql, sql),
            "/v1/sql": lambda sql: agent.get("sql", sql=sql)["rows"],
            "/v1/query": lambda sql: of_hosts(
                agent.get("query", sql=sql, within_ms=60_000)
            ),
        }
        command = {
            "query": lambda sql: of_hosts(
                json.loads(agent.run("query", "--json", sql).stdout)
            )
        }
        everything = f"SELECT id, {', '.join(VALUES)} FROM hosts ORDER BY 1"
        expected = answers(everything, front_ends)["PostgreSQL"]
        wait(lambda: answers(everything, command)["query"] == expected)
        wait(
            lambda: (
                agent.get("query", sql="SELECT id FROM hosts WHERE role = 'x'")[
                    "ruled_out"
                ]
                > 0
            )
        )
        compared, faults = 0, []
        for number in range(QUERIES):
            sql = query()
            asked = front_ends | command if number % 20 == 0 else front_ends
            # This one opens a database for each query.
            asked = {
                it: ask
                for it, ask in asked.items()
                if it != "/v1/sql" or number % 20 == 0
            }
            found = answers(sql, asked)
            compared += len(found) == len(asked)
            if any(rows != next(iter(found.values())) for rows in found.values()):
                faults.append(
                    "\n  ".join([sql, *(f"{it}: {rows}" for it, rows in found.items())])
                )
    faults.sort(key=len)
    assert not faults, f"seed {SEED}, {len(faults)} queries:\n" + "\n".join(faults[:12])
    assert compared > QUERIES * 0.7, f"only {compared} queries were accepted by all"
    compare_spellings(front_ends)
    typo = "SELECT id FROM hosts WHERE haet > 0"
    assert "haet" in agent.run("query", typo).stderr
    assert "haet" in agent.get("query", sql=typo)["notices"][0]
    assert "haet" in agent.get("sql", sql=typo)["warnings"][0]
    AGENTS[-1].run("table set", "rare", "1")
    wait(lambda: not agent.run("query", "SELECT id FROM hosts WHERE rare > 5").stderr)


main()
