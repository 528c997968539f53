"""psycopg 3 with the system's libpq, from another machine: many rows, many prepared statements,
transactions, times, and cancelling.

Arguments: the host and port of an agent's door, a user who may change something, and the password.
PSYCOPG_IMPL=python has it use the system's libpq. Prints nothing if all is well.
"""

import socket
import struct
import sys
import threading
from datetime import UTC, datetime, timedelta, timezone
from pathlib import Path

import psycopg

sys.path.insert(0, str(Path(__file__).resolve().parents[4] / "tests/testbed"))
from waiting import HANG_LIMIT, wait

HOST, PORT, USER, PASSWORD = sys.argv[1:]
assert psycopg.pq.__impl__ == "python", psycopg.pq.__impl__
PLACE = {
    "host": HOST,
    "port": PORT,
    "user": USER,
    "password": PASSWORD,
    "dbname": "spinglass",
    "sslmode": "require",
}
ROWS = 25_000
SERIES = f"SELECT value, 'row ' || value AS name FROM generate_series(1, {ROWS})"
ENDLESS = "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r) SELECT count(*) FROM r"


def connect(*, autocommit=False):
    """A connection whose statements may take as long as an agent allows."""
    connection = psycopg.connect(**PLACE, autocommit=True)
    connection.execute("SET statement_timeout = '60s'")
    connection.autocommit = autocommit
    return connection


def fails(connection, sql, code):
    try:
        connection.execute(sql)
    except psycopg.Error as error:
        assert error.sqlstate == code, (sql, error.sqlstate, error)
    else:
        raise AssertionError(f"{sql} is no error")


def rows():
    expected = [(at, f"row {at}") for at in range(1, ROWS + 1)]
    with connect() as connection:
        assert connection.execute(SERIES).fetchall() == expected
        for portion in (7_000, ROWS):
            with connection.cursor(name="rows") as cursor:
                cursor.itersize = portion
                cursor.execute(SERIES)
                assert cursor.fetchall() == expected


def prepared():
    with connect(autocommit=True) as connection:
        # The driver drops all but the last 100, by DEALLOCATE.
        for at in range(1_000):
            row = connection.execute(f"SELECT (%s + {at})::int8", (1,), prepare=True).fetchone()
            assert row == (1 + at,), row
        connection.prepared_max = None
        for at in range(1_000):
            connection.execute(f"SELECT (%s - {at})::int8", (1,), prepare=True)
        connection.execute("DEALLOCATE ALL")
        fails(connection, "DEALLOCATE _pg3_0", "26000")


def transactions():
    with connect() as connection, connect(autocommit=True) as other:
        def color(of=connection):
            return of.execute("SELECT color FROM self").fetchone()[0]

        assert connection.info.backend_pid != other.info.backend_pid
        other.execute("UPDATE self SET color = 'blue'")
        other.execute("LISTEN news")
        connection.execute("UPDATE self SET color = 'red'")
        connection.execute("NOTIFY news, 'dropped'")
        connection.execute("SELECT pg_notify('news', 'dropped, too')")
        assert (color(), color(other)) == ("red", "blue")
        connection.rollback()
        assert color() == "blue"

        with connection.transaction():
            connection.execute("UPDATE self SET color = 'green'")
            try:
                with connection.transaction():
                    connection.execute("UPDATE self SET color = 'grey'")
                    connection.execute("NOTIFY news, 'dropped as well'")
                    assert color() == "grey"
                    connection.execute("SELECT * FROM nowhere")
            except psycopg.errors.UndefinedTable:
                pass
            assert color() == "green"
            connection.execute("NOTIFY news, 'kept'")
        connection.commit()
        assert color(other) == "green"
        heard = [it.payload for it in other.notifies(timeout=HANG_LIMIT, stop_after=1)]
        assert heard == ["kept"], heard

        connection.execute("UPDATE self SET color = 'black'")
        fails(connection, "SELECT * FROM nowhere", "42P01")
        fails(connection, "SELECT 1", "25P02")
        connection.commit()
        assert color() == "green", "a transaction that failed changes nothing"
        # All statements of one text are one transaction.
        fails(other, "UPDATE self SET color = 'white'; SELECT * FROM nowhere", "42P01")
        assert color(other) == "green"


def times():
    hour = timedelta(hours=1)
    found = "SELECT at FROM events WHERE at > %s AND at <= %s"
    with connect(autocommit=True) as connection:
        for zone in ("UTC", "America/New_York", "Asia/Kolkata"):
            connection.execute(f"SET TimeZone = '{zone}'")
            assert str(connection.info.timezone) == zone
            for own in (UTC, timezone(timedelta(hours=-9))):
                now = datetime.now(own)
                around = (now - hour, now + hour)
                (at,) = wait(lambda around=around: connection.execute(found, around).fetchone())
                assert abs(at - now) < hour, (zone, own, at)
                for begin in (now - 3 * hour, now + hour):
                    assert connection.execute(found, (begin, begin + hour)).fetchall() == []


def ask_to_cancel(pid, secret):
    """Sends what libpq sends, and waits until the door has heard it."""
    with socket.create_connection((HOST, int(PORT)), HANG_LIMIT) as line:
        line.sendall(struct.pack("!IIiI", 16, 80877102, pid, secret))
        assert line.recv(1) == b""


def cancelling():
    with connect(autocommit=True) as connection:
        is_over = threading.Event()

        def cancel():
            while not is_over.wait(0.2):
                connection.cancel()

        thread = threading.Thread(target=cancel)
        thread.start()
        try:
            connection.execute(ENDLESS)
        except psycopg.errors.QueryCanceled as error:
            assert "user request" in str(error), error
        else:
            raise AssertionError("it ended by itself")
        finally:
            is_over.set()
            thread.join()
        pid = connection.info.backend_pid
        assert connection.execute("SELECT pg_backend_pid()").fetchone() == (pid,)

        # The process id without the secret cancels nothing.
        def guess():
            for secret in range(20):
                ask_to_cancel(pid, secret)

        thread = threading.Thread(target=guess)
        thread.start()
        count = "SELECT count(*) FROM generate_series(1, 1000000)"
        while thread.is_alive():
            assert connection.execute(count).fetchone() == (1_000_000,)
        thread.join()


for check in (rows, prepared, transactions, times, cancelling):
    check()
