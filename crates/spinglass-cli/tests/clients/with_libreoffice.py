"""Imports tables into headless LibreOffice Calc by both drivers, and opens CSV results in it.

Usage: with_libreoffice.py PATH_TO_SPINGLASS. docs/guides/spreadsheets.md lists the packages.
"""

import json
import os
import signal
import subprocess
import sys
import tempfile
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any
from urllib.parse import urlencode
from urllib.request import ProxyHandler, build_opener

import uno
from com.sun.star.beans import PropertyValue
from com.sun.star.connection import NoConnectException
from com.sun.star.sheet.CellFlags import FORMULA

sys.path.insert(0, str(Path(__file__).resolve().parents[4] / "tests/testbed"))
from waiting import HANG_LIMIT, Daemon, wait

JDBC_JAR = "file:///usr/share/java/postgresql.jar"
FORMULAS = [
    *(f"{sign}1+1" for sign in "=+-@"),
    *(f"{blank}=1+1" for blank in ' \t\r\n"'),
    *(f"a{end}=1+1{end}" for end in [",", ";", "\t", "\n", '",', '";', '" ,', ';"', "\n,"]),
]
NOTES = {f"note{at}": text for at, text in enumerate(FORMULAS)}


def properties(**values: object) -> tuple[PropertyValue, ...]:
    return tuple(PropertyValue(Name=name, Value=value) for name, value in values.items())


def resolve(resolver: Any, url: str) -> Any:
    """LibreOffice's services, or `None` until it listens."""
    with suppress(NoConnectException):
        return resolver.resolve(url)
    return None


def spawn(stack: ExitStack, command: list[str]) -> Daemon:
    process = Daemon(command, stdout=subprocess.PIPE, start_new_session=True)
    stack.enter_context(process)
    stack.callback(os.killpg, process.pid, signal.SIGKILL)
    return process


def start_agent(stack: ExitStack, folder: Path, name: str, *more: str) -> dict[str, str]:
    command = [sys.argv[1], "agent", "--json", "--no-dns", f"--name={name}", "--region=/port"]
    command += [f"--{it}=127.0.0.1:0" for it in ["bind", "sql", "http"]]
    command += [f"--socket={folder / name}.sock", *more]
    return json.loads(spawn(stack, command).stdout.readline())


def get(agent: dict[str, str], path: str, **parameters: str) -> bytes:
    url = f"http://{agent['http']}{path}?{urlencode(parameters)}"
    with build_opener(ProxyHandler({})).open(url, timeout=HANG_LIMIT) as response:
        return response.read()


def put_item(agent: dict[str, str], field: str) -> None:
    """Each driver gets a field of its own, which is not in the catalogue yet."""
    put = [sys.argv[1], "item", "put", "--key=mmsi", "--ttl=1h", f"--socket={agent['socket']}"]
    line = json.dumps({"mmsi": 7, field: 16.5}) + "\n"
    subprocess.run([*put, "harbour/ships"], input=line, text=True, check=True)


def records(sheet: Any) -> list[dict[str, Any]]:
    cursor = sheet.createCursor()
    cursor.gotoStartOfUsedArea(False)
    cursor.gotoEndOfUsedArea(True)
    names, *rows = cursor.getDataArray()
    return [dict(zip(names, row, strict=True)) for row in rows]


def formulas(sheet: Any) -> list[str]:
    return [cell.Formula for cell in sheet.queryContentCells(FORMULA).Cells]


class Calc:
    """LibreOffice with a profile of its own."""

    def __init__(self, stack: ExitStack, folder: Path) -> None:
        pipe = f"pipe,name={folder.name};urp;"
        profile = f"-env:UserInstallation={(folder / 'profile').as_uri()}"
        spawn(stack, ["soffice", "--headless", "--norestore", profile, f"--accept={pipe}"])
        local = uno.getComponentContext().ServiceManager
        resolver = local.createInstance("com.sun.star.bridge.UnoUrlResolver")
        url = f"uno:{pipe}StarOffice.ServiceManager"
        services = wait(lambda: resolve(resolver, url))
        self.desktop = services.createInstance("com.sun.star.frame.Desktop")
        self.databases = services.createInstance("com.sun.star.sdb.DatabaseContext")
        self.folder = folder

    def register(self, name: str, url: str, **settings: str) -> Any:
        source = self.databases.createInstance()
        source.URL, source.User, source.Info = url, "calc", properties(**settings)
        source.DatabaseDocument.storeAsURL((self.folder / f"{name}.odb").as_uri(), ())
        self.databases.registerObject(name, source)
        return source.getConnection("calc", "")

    def save_query(self, source: str, name: str, sql: str) -> None:
        queries = self.databases.getByName(source).QueryDefinitions
        query = queries.createInstance()
        query.Command, query.EscapeProcessing = sql, False
        queries.insertByName(name, query)

    def open(self, url: str, **options: str) -> Any:
        arguments = properties(Hidden=True, **options)
        return self.desktop.loadComponentFromURL(url, "_blank", 0, arguments)

    def import_table(self, source: str, table: str, kind: str = "TABLE") -> Any:
        document = self.open("private:factory/scalc")
        mode = uno.Enum("com.sun.star.sheet.DataImportMode", kind)
        what = properties(DatabaseName=source, SourceType=mode, SourceObject=table)
        document.Sheets[0].getCellRangeByName("A1").doImport(what)
        return document.Sheets[0]

    def open_csv(self, content: bytes, separators: str) -> Any:
        path = Path(tempfile.mkdtemp(dir=self.folder)) / "result.csv"
        path.write_bytes(content)
        codes = "/".join(str(ord(it)) for it in separators)
        # UTF-8; quoted fields are not forced to text; spaces are trimmed; formulas are evaluated.
        options = f"{codes},34,76,1,,1033,false,true,false,false,true,0,true"
        name = "Text - txt - csv (StarCalc)"
        return self.open(path.as_uri(), FilterName=name, FilterOptions=options).Sheets[0]


def check_driver(calc: Calc, driver: str, url: str, **settings: str) -> None:
    tables = calc.register(driver, url, **settings).Tables
    names = {name.rsplit(".", 1)[-1]: name for name in tables.ElementNames}
    assert {"hosts", "items", "/port"} <= names.keys(), (driver, names)
    assert "balance" in tables[names["hosts"]].Columns.ElementNames, driver
    sheet = calc.import_table(driver, names["hosts"])
    hosts = {row["id"]: row for row in records(sheet)}
    assert hosts.keys() == {"desk", "station"}, (driver, hosts)
    station = hosts["station"]
    assert (station["balance"], station["town"], station["note0"]) == (-2.5, "Malmö", "=1+1")
    # Calc cannot read JSON through JDBC, and shows an error for each host's list of contacts.
    assert formulas(sheet) == (["#N/A"] * 2 if driver == "jdbc" else []), driver
    assert len(records(calc.import_table(driver, names["/port"]))) == 2, driver
    items = records(calc.import_table(driver, names["items"]))
    assert [(it["key"], it[driver]) for it in items] == [("7", 16.5)], (driver, items)
    sql = "SELECT DISTINCT ON (key) key FROM items WHERE topic = 'harbour/ships' ORDER BY key, age"
    calc.save_query(driver, "newest", sql)
    assert records(calc.import_table(driver, "newest", "QUERY")) == [{"key": "7"}], driver
    print(f"{driver}: lists {len(names)} tables, imports {names['hosts']} and {names['items']}")


def check_csv(calc: Calc, agent: dict[str, str]) -> None:
    assert formulas(calc.open_csv(b'"=1+1"\r\n', ",")), "quotes alone must not be enough"
    sql = f"SELECT town, balance, {', '.join(NOTES)} FROM hosts WHERE id = 'station'"
    for path in ["/v1/query", "/v1/sql"]:
        content = get(agent, path, sql=sql, format="csv")
        for separators in [",", ";", "\t", ",;\t"]:
            found = formulas(calc.open_csv(content, separators))
            assert not found, (path, separators, found)
        [row] = records(calc.open_csv(content, ","))
        assert (row["town"], row["balance"]) == ("Malmö", -2.5), row
        assert all("1+1" in row[name] for name in NOTES), row
    # One text in a file, so that the quotes of another cannot hide it.
    for name, text in NOTES.items():
        content = get(agent, "/v1/query", sql=f"SELECT id, {name} FROM hosts", format="csv")
        for separators in [",", ";", ",;\t"]:
            assert not formulas(calc.open_csv(content, separators)), (text, separators)
    print(f"CSV: none of {len(NOTES)} texts becomes a formula")


def main(stack: ExitStack) -> None:
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    attributes = {"town": "Malmö", "balance": -2.5, **NOTES}
    settings = folder / "station.toml"
    lines = (f"{name} = {json.dumps(value)}\n" for name, value in attributes.items())
    settings.write_text("[attributes]\n" + "".join(lines))
    station = start_agent(stack, folder, "station", "--no-facts", f"--config={settings}")
    desk = start_agent(stack, folder, "desk", f"--seeds={station['address']}")
    calc = Calc(stack, folder)
    sql = "SELECT town FROM hosts"
    wait(lambda: b"Malm" in get(desk, "/v1/query", sql=sql))
    check_csv(calc, desk)
    host, port = desk["sql"].split(":")
    put_item(station, "native")
    check_driver(calc, "native", f"sdbc:postgresql:host={host} port={port} dbname=spinglass")
    jdbc = {"JavaDriverClass": "org.postgresql.Driver", "JavaDriverClassPath": JDBC_JAR}
    put_item(station, "jdbc")
    check_driver(calc, "jdbc", f"jdbc:postgresql://{host}:{port}/spinglass", **jdbc)


if __name__ == "__main__":
    with ExitStack() as resources:
        main(resources)
