"""asyncpg from another machine: many rows, many prepared statements, transactions, times,
and cancelling.

Arguments: the host and port of an agent's door, a user who may change something, and the password.
Prints nothing if all is well.
"""

import asyncio
import sys
import uuid
from datetime import datetime, timedelta, timezone
from pathlib import Path

import asyncpg

sys.path.insert(0, str(Path(__file__).resolve().parents[4] / "tests/testbed"))
from waiting import HANG_LIMIT, wait_async

HOST, PORT, USER, PASSWORD = sys.argv[1:]
ROWS = 25_000
SERIES = f"SELECT value FROM generate_series(1, {ROWS})"
ENDLESS = "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r) SELECT count(*) FROM r"


def connect(**more):
    place = {"host": HOST, "port": int(PORT), "user": USER, "password": PASSWORD}
    return asyncpg.connect(**place, database="spinglass", ssl="require", timeout=HANG_LIMIT, **more)


async def rows(connection):
    expected = list(range(1, ROWS + 1))
    assert [row[0] for row in await connection.fetch(SERIES)] == expected
    async with connection.transaction():
        cursor = await connection.cursor(SERIES)
        first = await cursor.fetch(12_000)
        assert len(first) == 12_000 and await cursor.forward(1_000) == 1_000
        rest = await cursor.fetch(ROWS)
        assert [row[0] for row in rest] == expected[13_000:]
        assert await cursor.fetch(1) == []
        portions = [row[0] async for row in connection.cursor(SERIES, prefetch=999)]
        assert portions == expected


async def prepared(connection):
    kept = [await connection.prepare(f"SELECT ($1::int + {at})::int") for at in range(1_000)]
    assert await kept[999].fetchval(1) == 1_000 and await kept[0].fetchval(1) == 1
    del kept
    for at in range(1_000):
        assert await connection.fetchval(f"SELECT ($1::int - {at})::int", 1) == 1 - at
    # A new column must not shift the values of those that were described.
    everything = await connection.prepare("SELECT *, 'end' AS last FROM self", name="everything")
    await connection.execute("UPDATE self SET aardvark = 'new'")
    assert (await everything.fetchrow())["last"] == "end"
    await connection.execute("DISCARD ALL")


async def transactions(connection):
    color = "SELECT color FROM self"
    await connection.execute("UPDATE self SET color = $1", "blue")
    transaction = connection.transaction()
    await transaction.start()
    await connection.execute("UPDATE self SET color = $1", "red")
    async with connection.transaction():
        await connection.execute("UPDATE self SET weight = $1::int", 7)
    assert await connection.fetchval(color) == "red"
    await transaction.rollback()
    assert await connection.fetchval(color) == "blue"
    # All or nothing, also without BEGIN: the last value is too long for a row.
    try:
        values = [("short",), ("x" * 100_000,)]
        await connection.executemany("UPDATE self SET color = $1", values)
    except asyncpg.PostgresError:
        pass
    else:
        raise AssertionError("there was room")
    assert await connection.fetchval(color) == "blue"


async def values(connection):
    await connection.execute("UPDATE self SET price = 1.5, truth = false")
    await connection.execute("UPDATE self SET price = $1, truth = $2", 2.5, True)
    assert tuple(await connection.fetchrow("SELECT price, truth FROM self")) == (2.5, True)
    sql = "UPDATE self SET floats = $1::float8[], texts = $2::text[], id_of = $3::uuid"
    id_of = uuid.uuid4()
    await connection.execute(sql, [1.5, 2.0], ["a", "b c"], id_of)
    row = await connection.fetchrow("SELECT floats, texts, id_of FROM self")
    assert tuple(row) == ("[1.5,2.0]", '["a","b c"]', str(id_of)), row
    sql = "SELECT count(*) FROM self WHERE price = ANY($1::float8[])"
    assert await connection.fetchval(sql, [2.5, 7.0]) == 1


async def times(connection):
    hour, now = timedelta(hours=1), datetime.now(timezone(timedelta(hours=5)))
    found = "SELECT at FROM events WHERE at > $1 AND at <= $2"
    rows = await wait_async(lambda: connection.fetch(found, now - hour, now + hour))
    assert abs(rows[0]["at"] - now) < hour, rows
    for begin in (now - 3 * hour, now + hour):
        assert await connection.fetch(found, begin, begin + hour) == []


async def cancelling(connection):
    try:
        await connection.execute(ENDLESS, timeout=1)
    except TimeoutError:
        pass
    else:
        raise AssertionError("it ended by itself")
    # The connection would still be busy if the statement had not been cancelled.
    assert await connection.fetchval("SELECT 1") == 1


async def main():
    connection = await connect(statement_cache_size=0)
    for check in (rows, prepared, transactions, values, times, cancelling):
        # `DISCARD ALL` resets it.
        await connection.execute("SET statement_timeout = '60s'")
        await check(connection)
    other = await connect()
    assert other.get_server_pid() != connection.get_server_pid()
    await other.close()
    await connection.close()


asyncio.run(main())
