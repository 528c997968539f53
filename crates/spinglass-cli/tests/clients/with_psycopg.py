"""psycopg 3 against two agents: types, parameters, transactions, cursors, COPY, LISTEN and NOTIFY.

Arguments: the ports of two agents of one region. Prints nothing if all is well.
"""

import datetime
import decimal
import sys
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg

sys.path.insert(0, str(Path(__file__).resolve().parents[4] / "tests/testbed"))
from waiting import wait

HERE, THERE = (f"host=127.0.0.1 port={port} user=me dbname=spinglass" for port in sys.argv[1:3])


def connect(place, *, autocommit=True):
    """A connection whose statements wait for other agents as long as an agent allows."""
    connection = psycopg.connect(place, autocommit=True)
    connection.execute("SET statement_timeout = '60s'")
    connection.autocommit = autocommit
    return connection


here = connect(HERE)


def types():
    sql = "SELECT id, cpus, up, load, contacts FROM hosts WHERE id = %s"
    for binary in (False, True):
        row = here.execute(sql, ("web1",), binary=binary).fetchone()
        assert row[0] == "web1" and row[1] >= 1 and row[2] is True, row
        assert isinstance(row[3], float) and isinstance(row[4], (list, str)), row
        at, kind = here.execute("SELECT at, kind FROM events LIMIT 1", binary=binary).fetchone()
        assert at.tzinfo is not None and kind == "up", (at, kind)


def parameters():
    sql = "SELECT id FROM hosts WHERE id = %s AND cpus >= %s AND up = %s AND load < %s"
    assert here.execute(sql, ("web1", 1, True, 1e6)).fetchall() == [("web1",)]
    sql = "SELECT %s::bytea, %s::int, %s::numeric, %s::date"
    values = (b"\x00\xff", None, decimal.Decimal("12.5"), datetime.date(2026, 1, 2))
    assert here.execute(sql, values).fetchone() == (b"\x00\xff", None, 12.5, "2026-01-02")
    sql = "SELECT id FROM hosts WHERE id = ANY(%s) ORDER BY 1"
    assert here.execute(sql, (["web1", "web3", "x"],)).fetchall() == [("web1",), ("web3",)]
    for _ in range(8):
        sql = "SELECT id FROM members WHERE region = %s"
        assert len(here.execute(sql, ("/usa/ithaca",), prepare=True).fetchall()) == 2


def transactions():
    with connect(HERE, autocommit=False) as connection:
        for sql, code in (("SELECT * FROM nowhere", "42P01"), ("SELECT 1", "25P02")):
            try:
                connection.execute(sql)
            except psycopg.Error as error:
                assert error.sqlstate == code, error
            else:
                raise AssertionError(sql)
        connection.rollback()
        assert connection.execute("SELECT 1").fetchone() == (1,)


def cursors():
    with connect(HERE, autocommit=False) as connection, connection.cursor(name="some cursor") as cursor:
        cursor.itersize = 2
        cursor.execute("SELECT id, cpus FROM hosts ORDER BY id")
        assert [row[0] for row in cursor] == ["web1", "web2", "web3"]
        assert cursor.description[0].name == "id"


def copies():
    with here.cursor() as cursor:
        with cursor.copy("COPY (SELECT id FROM hosts ORDER BY id) TO STDOUT") as copy:
            assert list(copy.rows()) == [("web1",), ("web2",), ("web3",)]


def changes():
    sql = "UPDATE self SET note = %s, weight = %s, tags = %s::text[]"
    assert here.execute(sql, ("hällo", 7, ["a", "b c"])).rowcount == 1
    lists = ([1.5, 2.5], [True], [[1, 2], [3, 4]])
    for binary in ("%s", "%b"):
        sql = "UPDATE self SET a = %s::float8[], b = %s::bool[], c = %s::int[], d = %s"
        id_of = uuid.uuid4()
        here.execute(sql.replace("%s", binary), (*lists, id_of))
        row = here.execute("SELECT a, b, c, d FROM self").fetchone()
        assert row == (*lists, str(id_of)), row
    # This agent shows it at once, the others soon.
    sql = "SELECT note, weight, tags FROM self"
    assert here.execute(sql).fetchone() == ("hällo", 7, ["a", "b c"])
    with connect(THERE) as there:
        sql = "SELECT note FROM hosts WHERE id = 'web1'"
        wait(lambda: there.execute(sql).fetchone(), ("hällo",))


def notices():
    told = []
    here.add_notice_handler(lambda notice: told.append(notice.message_primary))
    assert here.execute("SELECT nobody_has_it FROM hosts").fetchone() == (None,)
    assert "nobody_has_it" in told[0], told


def notify(channel, payload):
    here.execute("SELECT pg_notify(%s, %s)", (channel, payload))


def heard(connection):
    """The notifications that have arrived since the last call."""
    return [(it.channel, it.payload) for it in connection.notifies(timeout=0)]


def wait_for_messages(connection, *expected):
    """Waits until these notifications have arrived, and none but probes beside them."""
    found = []
    wait(lambda: found.extend(it for it in heard(connection) if it[1] != "probe") or found,
         list(expected))


def notifications():
    with connect(THERE) as there:
        there.execute("LISTEN news")
        here.execute("LISTEN news")
        # A member hears a topic once others know that it listens.
        wait(lambda: notify("news", "probe") or heard(there))
        for sent in ("hello there", "again"):
            notify("news", sent)
            for connection in (there, here):
                wait_for_messages(connection, ("news", sent))
        there.execute('LISTEN "grid/+/hz"')
        wait(lambda: notify("grid/ny/hz", "probe") or heard(there))
        here.execute("SELECT pg_notify('grid/ny/mw', '700'), pg_notify('grid/ny/hz', '50')")
        wait_for_messages(there, ("grid/ny/hz", "50"))
        try:
            here.execute("SELECT pg_notify('grid/#', 'x')")
            raise AssertionError("a pattern is no topic")
        except psycopg.Error as error:
            assert "a pattern" in str(error), error


def in_transactions():
    """Notifications come between transactions, as with PostgreSQL."""
    with connect(HERE, autocommit=False) as waiting:
        waiting.execute("LISTEN later")
        waiting.commit()
        waiting.execute("SELECT 1")
        here.execute("LISTEN later")
        here.execute("NOTIFY later, 'x'")
        # The agent has delivered it to another connection, and answers this one afterwards.
        wait_for_messages(here, ("later", "x"))
        waiting.execute("SELECT 1")
        assert not heard(waiting), "a transaction is open"
        waiting.commit()
        wait_for_messages(waiting, ("later", "x"))


def cancelling():
    sql = "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r) SELECT count(*) FROM r"
    with ThreadPoolExecutor() as pool:
        running = pool.submit(here.execute, sql)
        wait(lambda: here.cancel() or running.done())
    error = running.exception()
    assert error and error.sqlstate == "57014", error or "it ended by itself"
    assert here.execute("SELECT 1").fetchone() == (1,)


for check in (types, parameters, transactions, cursors, copies, changes, notices, notifications,
              in_transactions, cancelling):
    check()
