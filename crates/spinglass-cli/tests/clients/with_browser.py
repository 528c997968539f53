"""The console of real agents in headless Chromium: every page, live updates, a token, the topics of other agents.

Arguments: the HTTP ports of two agents of one region, web1 and web2, and the file with the second one's token; then
those of unittest, such as `-k token`. Prints what it measured, a line each.
"""

import gzip
import re
import sys
import unittest
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[4] / "console/tests"))

from browser import HANG_LIMIT, PAGES, BrowserTest, expect, wait  # noqa: E402

OPEN, GUARDED = (f"http://127.0.0.1:{port}/" for port in sys.argv[1:3])
TOKEN = Path(sys.argv[3]).read_text(encoding="ascii").strip()
# Addresses of the console of 0.1.0, which people may have kept, and the pages to which they lead.
FORMER = {"zones": "overview", "zones/usa/ithaca": "overview", "hosts": "machines", "members": "health",
          "summaries/usa": "summaries"}
# The page takes at most this many bytes, compressed, with its first data.
BYTES_MAX = 150_000


def publish(topic: str, text: str) -> None:
    """Publishes a message at the second agent."""
    headers = {"Authorization": f"Bearer {TOKEN}"}
    request = urllib.request.Request(f"{GUARDED}v1/topics/{topic}", text.encode(), headers)
    urllib.request.urlopen(request, timeout=HANG_LIMIT).close()


class Agents(BrowserTest):
    site = OPEN

    def test_the_first_page_is_small_and_comes_soon(self) -> None:
        page = self.open("openapi.json")
        sent: list[int] = []
        page.on("response", lambda it: "events" not in it.url and sent.append(len(gzip.compress(it.body()))))
        page.goto(OPEN)
        expect(page.get_by_role("link", name="web1").first).to_be_visible()
        self.measure_first_content()
        self.measured("page_bytes", sum(sent))
        self.assertLess(sum(sent), BYTES_MAX)

    def test_every_page_is_accessible_and_fits(self) -> None:
        page = self.open()
        for name in (*PAGES, *FORMER):
            with self.subTest(name):
                self.show(page, name)
                expect(page.locator(f"main.page-{FORMER.get(name, name)}")).to_be_visible()
                # The agent answers, and each request was granted.
                expect(page.get_by_role("alert")).to_have_count(0)
                self.assert_accessible(page)
                self.assert_reachable(page)
                self.assert_fits_everywhere(page)

    def test_enter_leads_to_a_machine_and_its_region(self) -> None:
        page = self.open()
        page.get_by_role("main").get_by_role("link", name="web2").first.focus()
        page.keyboard.press("Enter")
        expect(page.get_by_role("heading", name="web2")).to_be_visible()
        page.get_by_role("region", name="web2").get_by_role("link", name=re.compile("ithaca$")).first.focus()
        page.keyboard.press("Enter")
        expect(page.get_by_role("heading", name="All regions / usa / ithaca")).to_be_visible()
        page.get_by_role("link", name="usa", exact=True).focus()
        page.keyboard.press("Enter")
        expect(page.get_by_role("heading", name="All regions / usa")).to_be_visible()
        expect(page.get_by_role("main").get_by_role("link", name="web1").first).to_be_visible()

    def test_enter_sorts_a_table(self) -> None:
        page = self.open("#/machines")
        column = page.get_by_role("columnheader", name="Machine")
        column.get_by_role("button").focus()
        page.keyboard.press("Enter")
        expect(column).to_have_attribute("aria-sort", "ascending")
        expect(page.get_by_role("row").nth(1)).to_contain_text("web1")

    def test_a_changed_attribute_appears(self) -> None:
        page = self.open("#/machines/web1?zone=/usa/ithaca")
        expect(page.get_by_role("heading", name="web1")).to_be_visible()
        page.request.patch(f"{OPEN}v1/self", data={"mood": "splendid"})
        expect(page.get_by_role("region", name="web1").get_by_text("splendid")).to_be_visible()

    def test_a_summary_is_tried_while_it_is_written(self) -> None:
        page = self.open("#/summaries/usa")
        main = page.get_by_role("main")
        sql = page.get_by_label(re.compile("^SQL over"))
        sql.fill("SELECT MAXX(cpus) AS most FROM zone")
        expect(page.get_by_text("MAXX")).to_be_visible()
        sql.fill("SELECT SUM(nmembers) AS many FROM zone")
        expect(main).to_contain_text(re.compile(r"many\W*2"))
        page.get_by_label("Name", exact=True).fill("counted")
        page.get_by_role("button", name=re.compile("^Install")).click()
        expect(page.get_by_text("counted is installed")).to_be_visible()
        # Its value rises to the zone above.
        wait(lambda: page.request.get(f"{OPEN}v1/zones/").json()["rows"][0]["attributes"].get("many"), 2)
        self.show(page, "summaries/usa")
        expect(main.get_by_text("counted", exact=True).first).to_be_visible()

    def test_messages_of_another_agent_are_shown_as_text(self) -> None:
        page = self.open("#/topics/news")
        log = page.get_by_role("log")
        expect(log).to_be_visible()
        wait(lambda: publish("news", "<b>hello</b>") or log.get_by_text("<b>hello</b>").count())
        expect(log.get_by_text("<b>hello</b>").first).to_be_visible()
        # The topic is in the list now, as one that this agent takes, and its name leads to it.
        taken = page.get_by_role("row").filter(has=page.get_by_role("link", name="news"))
        expect(taken).to_contain_text("100")
        self.show(page, "topics")
        page.get_by_role("link", name="news").click()
        expect(page.get_by_role("log", name="Messages on news")).to_be_visible()

    def test_the_store_is_shown_and_queried_but_not_founded(self) -> None:
        page = self.open("#/sql")
        main = page.get_by_role("main")
        page.get_by_role("button", name="Tables").click()
        page.get_by_role("button", name=re.compile("^kv")).click()
        expect(main).to_contain_text("No row matches")
        self.show(page, "store")
        expect(main).to_contain_text("has no store yet")
        self.assertTrue(page.request.put(f"{OPEN}v1/kv/a/b%20c", data=b"\xff\x00").ok)
        with urllib.request.urlopen(f"{OPEN}v1/locks/backup", b"", HANG_LIMIT):
            page.get_by_role("link", name="a/b c").click()
            expect(page.get_by_role("group", name="Value")).to_have_text("ff 00")
            expect(page.get_by_role("table", name="Locks").get_by_role("link")).to_have_text("web1")
            self.show(page, "sql?q=SELECT l.name, s.name FROM locks l, self s")
            expect(page.get_by_role("cell")).to_have_text(["backup", "web1"])

    def test_a_page_may_open_a_web_socket(self) -> None:
        page = self.open()
        page.evaluate("""() => new Promise((resolve, reject) => {
            const socket = new WebSocket(`ws://${location.host}/v1/topics/sockets/ws`);
            socket.onmessage = (event) => { window.heard = event.data; };
            socket.onopen = resolve;
            socket.onerror = reject;
        })""")
        wait(lambda: publish("sockets", "from there") or page.evaluate("window.heard"), "from there")

    def test_a_token_that_no_longer_holds_is_asked_for(self) -> None:
        page = self.open("#/machines/web2?zone=/usa/ithaca", GUARDED)
        page.evaluate("sessionStorage.setItem('token', 'one that no longer holds')")
        page.get_by_label("Attribute", exact=True).fill("mood")
        page.get_by_label("Value", exact=True).fill("sober")
        page.get_by_role("button", name="Set at this agent").click()
        expect(page.get_by_text("is no longer valid")).to_be_visible()
        page.get_by_label("Token", exact=True).fill(TOKEN)
        page.get_by_role("button", name="Use it").click()
        expect(page.get_by_text("mood is set")).to_be_visible()
        expect(page.get_by_role("region", name="web2").get_by_text("sober")).to_be_visible()


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[4:]])
