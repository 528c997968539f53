"""An operator's day with the console of real agents, in headless Chromium: what it shows is what the other front ends
show, and what has happened.

Arguments: the program; then those of unittest, such as `-k psql`.
"""

import csv
import json
import re
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path
from urllib.parse import quote

sys.path.insert(0, str(Path(__file__).parents[4] / "console/tests"))

from browser import HANG_LIMIT, PHONE, BrowserTest, Daemon, Page, expect, wait

PROGRAM = sys.argv[1]
AWKWARD = ["0.0004", "8080", "2.0", "9007199254740993", "-9223372036854775808", "1.10", "01234", "1e3",
           "89000000000000000012"]
# Two of them differ only in their middle.
LONG_NAMES = [f"tenants/{'eu-central/' * 6}{it}/{'settings/' * 6}lock" for it in ("blue", "green")]


class Agent:
    """An agent with a folder of its own, which keeps its ports over a restart."""

    def __init__(self, test: type[BrowserTest], name: str, *options: str) -> None:
        folder = tempfile.TemporaryDirectory()
        test.addClassCleanup(folder.cleanup)
        self.folder, self.options = Path(folder.name), ["--name", name, *options]
        self.socket = ["--socket", f"{self.folder}/socket"]
        self.at = dict.fromkeys(("address", "http", "sql"), "127.0.0.1:0")
        self.start()
        test.addClassCleanup(self.kill)
        self.site = f"http://{self.at['http']}/"
        self.seed = f"--seeds={self.at['address']}"

    def start(self) -> None:
        """Starts it, and waits until it listens."""
        command = [PROGRAM, "agent", "--json", "--no-dns", "--log-level", "error", "--bind", self.at["address"],
                   "--http", self.at["http"], "--sql", self.at["sql"], *self.socket, *self.options]
        if "--in-memory" not in command:
            command += ["--data-dir", str(self.folder)]
        self.process = Daemon(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        self.at = json.loads(self.process.stdout.readline())

    def kill(self) -> None:
        """Ends it without a farewell."""
        self.process.kill()
        self.process.wait()
        self.process.stdout.close()

    def run(self, *words: str, stdin: str = "") -> str:
        """Runs a command of the program here, and returns its output."""
        return subprocess.run([PROGRAM, *words, *self.socket], input=stdin, stdout=subprocess.PIPE, text=True,
                              check=True, timeout=HANG_LIMIT).stdout

    def request(self, path: str, method: str = "GET", body: bytes | None = None) -> object:
        """Sends a request to its HTTP API, and returns the response's JSON."""
        request = urllib.request.Request(self.site + path, body, method=method)
        with urllib.request.urlopen(request, timeout=HANG_LIMIT) as response:
            return json.loads(response.read() or "null")

    def psql(self, sql: str) -> list[list[str]]:
        """The rows that psql prints."""
        host, port = self.at["sql"].split(":")
        command = ["psql", "-X", "--csv", "-t", "-h", host, "-p", port, "-U", "me", "-c", sql]
        return list(csv.reader(subprocess.check_output(command, text=True, timeout=HANG_LIMIT).splitlines()))


class FleetTest(BrowserTest):
    """Tests that share some agents."""

    def spawn(self, agent: Agent, *words: str, **options: object) -> Daemon:
        """Starts a command that runs until the test ends."""
        process = self.enterContext(Daemon([PROGRAM, *words, *agent.socket], text=True, **options))
        self.addCleanup(process.kill)
        return process

    def assert_whole_everywhere(self, page: Page) -> None:
        """Fails if a table loses text on a phone or on a laptop."""
        for size in (PHONE, {"width": 1280, "height": 900}):
            page.set_viewport_size(size)
            self.assert_whole(page)
            self.assert_fits(page)


def rows_of(page: Page, table: str) -> list[list[str]]:
    """The texts of a table's cells."""
    rows = page.get_by_role("table", name=table).locator(".body").get_by_role("row")
    return rows.evaluate_all("rows => rows.map((row) => [...row.children].map((cell) => cell.textContent))")


def publish(page: Page, text: str, headers: str = "") -> None:
    """Publishes on the open topic, with a double click."""
    page.get_by_label("Message", exact=True).fill(text)
    page.get_by_label("Headers", exact=True).fill(headers)
    page.get_by_role("button", name="Publish", exact=True).dblclick()


class Running(FleetTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.a = Agent(cls, "a", "--in-memory", "--set", "users=40", "--set", "role=web")
        cls.b = Agent(cls, "b", "--in-memory", "--set", "users=7", "--set", "role=Web", cls.a.seed)
        cls.c = Agent(cls, "c", "--in-memory", cls.a.seed)
        cls.site = cls.a.site
        wait(lambda: cls.a.psql("SELECT count(cpus), count(users) FROM hosts"), [["3", "2"]])

    def run_query(self, page: Page, sql: str) -> None:
        """Pastes a query, and runs it."""
        page.get_by_label("Query").clear()
        page.keyboard.insert_text(sql)
        page.get_by_role("button", name="Run").click()

    def test_many_tabs_share_one_stream(self) -> None:
        first = self.open("#/topics/tab0")
        tabs = [first, *(self.open(f"#/topics/tab{at}", beside=first) for at in range(1, 8))]
        for at, tab in enumerate(tabs):
            expect(tab.get_by_role("log")).to_contain_text("No message since")
            self.b.run("send", f"tab{at}", stdin=f"for {at}\n")
        for at, tab in enumerate(tabs):
            expect(tab.get_by_role("log").locator("code")).to_have_text([f"for {at}"])
            expect(tab.get_by_role("alert")).to_have_count(0)

        # The first tab has opened the stream, which outlives it. Its subscription does not.
        first.close()
        wait(lambda: sorted(it["topic"] for it in self.a.request("v1/topics") if it["subscribed"]),
             [f"tab{at}" for at in range(1, 8)])
        publish(tabs[1], "later")
        expect(tabs[1].get_by_role("log")).to_contain_text("later")

    def test_the_sql_page_has_the_rows_of_psql(self) -> None:
        for name, value in {"big": "9007199254740993", "tiny": "0.0004", "port": "8080"}.items():
            self.a.run("table", "set", name, value)
        wait(lambda: self.a.psql("SELECT count(port) FROM hosts"), [["1"]])
        page = self.open("#/sql")
        padding = " AND ".join(f"id <> 'no machine has the name {at}'" for at in range(40))
        for sql in [
            "SELECT id, big, tiny, port FROM hosts WHERE big > 0",
            "SELECT id, users FROM hosts WHERE users > 0 ORDER BY 2 LIMIT 1",
            "SELECT id FROM hosts WHERE users = '40'",
            "SELECT id, role FROM hosts WHERE role LIKE 'web'",
            "SELECT id, users FROM hosts ORDER BY users DESC",
            "SELECT count(*), max(big) FROM hosts",
            f"SELECT id FROM hosts WHERE {padding} AND id = 'c'",
        ]:
            with self.subTest(sql):
                self.run_query(page, sql)
                download = page.get_by_role("link", name="Download CSV")
                expect(download).to_have_attribute("href", re.compile(re.escape(quote(sql, safe="*()'") + "&")))
                expected = self.a.psql(sql)
                self.assertEqual(rows_of(page, "Result"), expected)
                with page.expect_download() as saved:
                    download.click()
                lines = saved.value.path().read_text(encoding="utf-8-sig").splitlines()
                self.assertEqual(list(csv.reader(lines))[1:], expected)
        self.run_query(page, "SELECT id FROM hosts WHERE laod > 0")
        expect(page.locator(".about")).to_contain_text("laod")

    def test_values_keep_their_characters(self) -> None:
        pairs = [f"v{at}={value}" for at, value in enumerate(AWKWARD)]
        page = self.open("#/topics/values")
        lines = page.get_by_role("log").get_by_role("listitem")
        expect(page.get_by_role("log")).to_contain_text("No message since")
        publish(page, "from the form", " ".join(pairs))
        expect(lines.first).to_contain_text("from the form")
        self.a.run("send", "values", *(f"--header={it}" for it in pairs), stdin="from the command\n")
        # The double click has published once.
        expect(lines.locator("code")).to_have_text(["from the command", "from the form"])
        expect(lines.locator(".headers")).to_have_text([", ".join(pairs)] * 2)

        self.show(page, "machines/a")
        for value in AWKWARD:
            page.get_by_label("Attribute", exact=True).fill("typed")
            page.get_by_label("Value", exact=True).fill(value)
            with page.expect_response("**/v1/self"):
                page.get_by_role("button", name="Set at this agent").click()
            own = next(it for it in self.a.request("v1/zones/")["rows"] if it["own"])
            self.assertEqual(str(own["attributes"]["typed"]), value)
        expect(page.get_by_role("region", name="a", exact=True).get_by_text(AWKWARD[-1])).to_be_visible()

        self.a.request("v1/items?topic=ships&key=k&ttl=2h", "PUT", b'{"id": 9007199254740993, "list": 0.0004}')
        self.show(page, "items?topic=ships")
        expect(page.get_by_role("table", name="Items")).to_contain_text("id: 9007199254740993, list: 0.0004")

    def test_functions_are_not_lost_by_accident(self) -> None:
        def function() -> dict[str, object]:
            return next(it for it in self.a.request("v1/summaries") if it["name"] == "rush")

        page = self.open("#/summaries")
        expect(page.get_by_role("link", name="fleet")).to_be_visible()
        self.a.run("summary", "install", "rush", "SELECT MAX(users) AS most FROM zone", "--for", "2h", "--no-wait")
        install = page.get_by_role("button", name="Install everywhere")
        for name in ("rush", "core", "fleet"):
            page.get_by_label("Name", exact=True).fill(name)
            install.click()
            expect(page.get_by_text(f"{name} exists already")).to_be_visible()
        self.assertIn("MAX(users)", function()["sql"])
        self.assertEqual(page.request.delete(f"{self.site}v1/summaries?zone=/&name=fleet").status, 403)

        page.goto(f"{self.site}#/summaries?name=rush")
        page.reload()
        page.get_by_label(re.compile("^SQL over")).fill("SELECT MAX(users) + 9007199254740953 AS most FROM zone")
        expect(page.locator(".trial")).to_contain_text("9007199254740993")
        install.click()
        expect(page.get_by_text("rush is installed")).to_be_visible()
        self.assertIn("9007199254740953", function()["sql"])
        self.assertIsNotNone(function()["seconds_left"])

    def test_a_warning_shows_with_its_whole_reason(self) -> None:
        reason = "the replica is 93 seconds behind the primary in Frankfurt"
        self.a.run("service", "add", "db", "--port", "5432", "--check", "ttl:1h")
        self.a.run("service", "report", "db", "warn", reason)
        page = self.open("#/services/db")
        expect(page.get_by_role("table", name="Services").locator(".mark")).to_have_class("mark doubtful")
        expect(page.get_by_role("table", name="Instances")).to_contain_text(reason)
        self.assert_whole_everywhere(page)

    def test_a_ban_is_found_by_an_address_inside_it(self) -> None:
        settings, log = self.a.folder / "guard.toml", self.a.folder / "log"
        log.touch()
        settings.write_text(f"[guard.shop]\nfile = '{log}'\nregex = ['wrong password from <ADDRESS>']\n")
        self.spawn(self.a, "guard", "--config", str(settings), "--log-level", "error")
        wait(lambda: self.a.request("v1/bans")["running"])
        self.a.run("guard", "ban", "2001:db8:1:2::7", "--for", "2h")
        until = wait(lambda: self.a.request("v1/bans")["bans"])[0]["until"]
        page = self.open("v1/agent")
        page.clock.set_fixed_time(until - 7195)
        page.goto(f"{self.site}#/bans?q=2001:db8:1:2:a:b:c:d")
        cells = page.get_by_role("table", name="Bans").get_by_role("cell")
        expect(cells.first).to_have_text("2001:db8:1:2::/64")
        expect(cells.last).to_have_text("2 h")
        self.assert_whole_everywhere(page)


class LoneStore(FleetTest):
    def test_every_key_opens_and_a_full_store_says_so(self) -> None:
        agent = Agent(type(self), "a", "--in-memory")
        for key in (".", "..", *LONG_NAMES):
            agent.run("kv", "set", key, f"value of {key}")
        page = self.open("#/store", agent.site)
        for key in (".", "..", *LONG_NAMES):
            page.get_by_role("link", name=key, exact=True).click()
            expect(page.get_by_role("group", name="Value")).to_have_text(f"value of {key}")
        self.show(page, "store")
        with urllib.request.urlopen(f"{agent.site}v1/locks/{LONG_NAMES[0]}", b"", HANG_LIMIT):
            expect(page.get_by_role("table", name="Locks")).to_contain_text(LONG_NAMES[0])
            self.assert_whole_everywhere(page)

        condition = page.get_by_role("region", name="Condition").get_by_role("status")
        expect(condition.locator(".mark")).to_have_class("mark up")
        for at in range(63):
            agent.request(f"v1/kv/large/{at}", "PUT", bytes(1 << 20))
        expect(condition).to_contain_text(re.compile(r"is full.*holds 63\.0 of 64\.0\sMiB"))
        expect(condition.locator(".mark")).to_have_class("mark down")


class Restart(FleetTest):
    def test_the_topics_page_has_the_messages_of_recv(self) -> None:
        sender = Agent(type(self), "sender")
        agent = Agent(type(self), "reader", sender.seed)
        wait(lambda: agent.psql("SELECT count(*) FROM hosts"), [["2"]])
        output = agent.folder / "received"
        self.spawn(agent, "recv", "news", "--raw", stdout=self.enterContext(output.open("w")),
                   stderr=subprocess.DEVNULL)
        wait(lambda: [it for it in agent.request("v1/topics") if it["subscribed"]])
        page = self.open("#/topics/news", agent.site)
        log = page.get_by_role("log")
        expect(log).to_contain_text("No message since")

        def send(phase: str) -> None:
            sender.run("send", "news", stdin="".join(f"{phase}-{at};\n" for at in range(100)))

        send("before")
        expect(log).to_contain_text("before-99;")
        wait(lambda: "before-99;" in output.read_text())
        agent.kill()
        expect(page.get_by_role("alert")).to_contain_text("has not responded")
        send("away")
        agent.start()
        expect(page.get_by_role("alert")).to_have_count(0)
        send("after")
        wait(lambda: "after-99;" in output.read_text())
        expect(log).to_contain_text("after-99;")
        received = re.findall(r"\w+-\d+;", output.read_text())
        self.assertEqual(len(received), 300)
        self.assertEqual(log.locator("code").all_text_contents()[::-1], received)
        expect(page.get_by_text("has missed")).to_have_count(0)


class Deaths(FleetTest):
    def test_every_page_names_the_dead(self) -> None:
        first = Agent(type(self), "m0", "--region", "/eu")
        _second, keeper = (Agent(type(self), name, "--region", "/eu", first.seed) for name in ("m1", "m2"))
        lone = Agent(type(self), "shop", "--region", "/oslo", "--store-role", "client", first.seed)
        keeper.run("service", "add", "billing", "--port", "1", "--check", "none")
        first.run("kv", "set", "a", "b")
        page = self.open("#/store", first.site)
        keepers = page.get_by_role("list", name="Keepers").get_by_role("listitem")
        expect(keepers).to_have_text([re.compile(f"m{at}: .*, healthy") for at in range(3)])
        overview = self.open("", first.site, beside=page)
        parts = overview.locator(".parts dd")
        expect(parts).to_contain_text(["Ok", "4 of 4 up", "2 regions", "Tolerates", "1 of 1"])
        overview.evaluate(WATCH_VERDICT)

        lone.kill()
        keeper.kill()
        expect(keepers.last).to_contain_text("m2: follower, failing")
        mark = page.get_by_role("region", name="Condition").get_by_role("status").locator(".mark")
        expect(mark).to_have_class("mark doubtful")
        expect(parts).to_contain_text(["Failing", "2 of 4 up", "/oslo lost"])
        self.assertEqual(overview.evaluate("window.lies"), [])
        expect(overview.get_by_role("link", name=re.compile("^down shop"))).to_be_visible()

        for name in ("overview", "health"):
            self.show(overview, name)
            expect(overview.get_by_role("heading", level=1).locator(".mark")).to_have_class("mark down")
            issues = overview.get_by_role("region", name="Needs attention")
            for text in ("m2 in /eu is down", "Check that it runs", "shop is the only machine of /oslo"):
                expect(issues).to_contain_text(text)
        issues.get_by_role("link", name="Service billing").click()
        expect(overview.get_by_role("table", name="Services")).to_contain_text("billing Its machines are down")
        expect(overview.get_by_role("table", name="Instances")).to_contain_text("m2 is down")
        expect(overview.locator(".bar")).to_contain_text(["m2 is down", "shop is the only machine"])


# Collects each state of the overview that has lost count of a machine, or is "Ok" without one.
WATCH_VERDICT = """() => {
    window.lies = [];
    const parts = document.querySelector(".parts");
    new MutationObserver(() => {
        const [status, machines] = [...parts.querySelectorAll("dd")].map((it) => it.textContent);
        const isOkWithout = status === "Ok" && machines !== "4 of 4 up" && !machines.includes("suspect");
        if (isOkWithout || !machines.includes("of 4 up")) window.lies.push(`${status}: ${machines}`);
    }).observe(parts, { childList: true, subtree: true, characterData: true });
}"""


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
