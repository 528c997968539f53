"""Times as psycopg and asyncpg send and read them.

Arguments: the port of an agent that has met others. Prints nothing if all is well.
"""

import asyncio
import sys
from datetime import date, datetime, timedelta, timezone
from pathlib import Path

import asyncpg
import psycopg

sys.path.insert(0, str(Path(__file__).resolve().parents[4] / "tests/testbed"))
from waiting import HANG_LIMIT

PORT = sys.argv[1]
PLACE = f"host=127.0.0.1 port={PORT} user=me dbname=spinglass"
TOKYO = timezone(timedelta(hours=9))
NOW = datetime.now(timezone.utc)
BEFORE, AFTER = NOW - timedelta(hours=1), NOW + timedelta(hours=1)


def parameters(here):
    events = here.execute("SELECT count(*) FROM events").fetchone()[0]
    assert events > 0
    for binary in ("%s", "%b"):
        for zone in (timezone.utc, TOKYO):
            begin, end = BEFORE.astimezone(zone), AFTER.astimezone(zone)
            for condition, values, expected in (
                ("at > X", (begin,), events),
                ("at > X", (end,), 0),
                ("at < X", (end,), events),
                ("at BETWEEN X AND X", (begin, end), events),
                ("at NOT BETWEEN X AND X", (begin, end), 0),
                ("X <= at AND at <= X", (begin, end), events),
                ("at > now() - X", (timedelta(hours=1),), events),
                ("now() - at < X", (timedelta(hours=1),), events),
                ("at + X > now()", (timedelta(hours=1),), events),
                ("at > X", (date.today() - timedelta(days=2),), events),
                ("at < X", (date.max,), events),
            ):
                sql = f"SELECT count(*) FROM events WHERE {condition.replace('X', binary)}"
                found = here.execute(sql, values).fetchone()[0]
                assert found == expected, (sql, values, found)
        at = here.execute("SELECT max(at) FROM events").fetchone()[0]
        for sql, value in (("at = X", at.astimezone(TOKYO)), ("at = ANY(X)", [at, NOW])):
            sql = f"SELECT max(at) = min(at) FROM events WHERE {sql.replace('X', binary)}"
            assert here.execute(sql, (value,)).fetchone() == (True,), sql


def answers(here):
    for binary in (False, True):
        sql = """SELECT now(), max(at), date_trunc('hour', max(at)), now() - max(at), max(at)::timestamp,
                 extract(epoch FROM max(at)), to_timestamp(0), interval '1 day 2 hours' FROM events"""
        row = here.execute(sql, binary=binary).fetchone()
        now, at, hour, since, local, epoch, zero, span = row
        assert abs(now - NOW) < timedelta(minutes=5) and since == now - at, row
        assert hour == at.replace(minute=0, second=0, microsecond=0), row
        assert local == at.replace(tzinfo=None) and abs(epoch - at.timestamp()) < 1e-3, row
        assert zero.timestamp() == 0 and span == timedelta(days=1, hours=2), row
        sql = "SELECT date_trunc('day', at) AS day, count(*) FROM events GROUP BY 1 ORDER BY day"
        rows = here.execute(sql, binary=binary).fetchall()
        assert rows and all(day.tzinfo and day.hour == 0 for day, _ in rows), rows


def refusals(here):
    for sql, values in (
        ("SELECT 1 FROM events WHERE at > 'no time'", ()),
        ("SELECT 1 FROM events WHERE at > %s", ("no time",)),
        ("SELECT 1 FROM events WHERE at IN ('2026-02-30')", ()),
    ):
        try:
            here.execute(sql, values)
        except psycopg.errors.DataError as error:
            assert "no time" in str(error) or "02-30" in str(error) or "$1" in str(error), error
        else:
            raise AssertionError(sql)


def keeps_times(here):
    here.execute("UPDATE self SET since = %s, until = now()", (BEFORE,))
    row = here.execute("SELECT since, until > since FROM self").fetchone()
    assert row == (BEFORE, True), row
    here.execute("UPDATE self SET since = NULL, until = NULL")


async def by_asyncpg():
    here = await asyncpg.connect(host="127.0.0.1", port=int(PORT), user="me", database="spinglass")
    events = await here.fetchval("SELECT count(*) FROM events")
    count = "SELECT count(*) FROM events WHERE"
    assert await here.fetchval(f"{count} at > $1", BEFORE) == events
    assert await here.fetchval(f"{count} at BETWEEN $1 AND $2", BEFORE, AFTER.astimezone(TOKYO)) == events
    assert await here.fetchval(f"{count} at IN ($1, $2)", BEFORE, AFTER) == 0
    assert await here.fetchval(f"{count} date_trunc('day', at) > $1", AFTER) == 0
    assert await here.fetchval(f"{count} at > now() - $1::interval", timedelta(hours=1)) == events
    row = await here.fetchrow("SELECT max(at), now() - max(at), max(at)::timestamp FROM events")
    assert abs(row[0] - NOW) < timedelta(hours=1) and row[2] == row[0].replace(tzinfo=None), row
    await here.close()


with psycopg.connect(PLACE, autocommit=True) as connection:
    parameters(connection)
    answers(connection)
    refusals(connection)
    keeps_times(connection)
asyncio.run(asyncio.wait_for(by_asyncpg(), HANG_LIMIT))
