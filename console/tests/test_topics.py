"""Topics: their rates, live messages, and publishing."""

import json
import re
from datetime import datetime

from console import PHONE, ConsoleTest, Page, expect


class Topics(ConsoleTest):
    options = ("--machines", "5", "--calm")

    def open_topic(self, topic: str, updates: list[dict[str, object]]) -> Page:
        """Opens a topic, and sends it these updates."""
        page = self.open(f"#/topics/{topic}")
        expect(page.get_by_role("log")).to_contain_text("No message since")
        self.request("POST", f"dev/deliver/{topic}", updates)
        return page

    def test_the_table_has_rates(self) -> None:
        page = self.open("#/topics")
        row = page.get_by_role("row").filter(has_text="metrics/load")
        expect(row.get_by_role("cell").nth(1)).to_have_text(re.compile(r"^\d"))
        page.get_by_label("Filter").fill("grid/#")
        page.get_by_role("link", name="Listen to grid/#").click()
        expect(page).to_have_url(re.compile(r"#/topics/grid%2F%23"))

    def test_queue_groups_show_their_workers_and_backlog(self) -> None:
        rows = self.open("#/topics").get_by_role("table", name="Queue groups").get_by_role("row")
        expect(rows.nth(1).get_by_role("cell")).to_contain_text(["mailers", "jobs/mail", "2", "0 jobs", "–"])
        expect(rows.nth(2).get_by_role("cell")).to_contain_text(["resizers", "jobs/images", "0", "17 jobs", "2"])

    def test_failed_jobs_are_listed_and_can_be_retried_or_discarded(self) -> None:
        page = self.open("#/topics")
        failed = page.get_by_role("region", name="The failed list of mailers")
        expect(failed.get_by_role("row").nth(2)).to_contain_text("<b>bob</b>mail1: exit status: 75")
        with page.expect_request(re.compile(r"mailers/retry\?id=1$")):
            failed.get_by_role("button", name="Retry", exact=True).first.click()
        expect(failed.get_by_role("status")).to_have_text("Retried 1 job.")
        failed.get_by_role("button", name="Discard all…").click()
        with page.expect_request(re.compile(r"mailers/failed\?all=true$")):
            page.get_by_role("dialog").get_by_role("button", name="Discard").click()
        expect(failed.get_by_role("status")).to_have_text("Discarded 2 jobs.")

    def test_the_history_shows_its_size_and_age(self) -> None:
        history = self.open("#/topics").locator(".lag")
        expect(history).to_contain_text("310.0 MiB of 4.0 GiB. The oldest message is 5 h old.")
        expect(history).to_contain_text("No subscriber is known to be behind.")
        expect(history).not_to_contain_text(re.compile("Cut off|Publishers wait|restart"))

    def test_the_history_shows_who_is_behind_and_what_is_not_delivered(self) -> None:
        reader = {"id": "f" * 32, "name": None, "topics": "logs", "bytes": 2048, "seconds": 3.5, "state": "unleased"}
        slowest = {**reader, "name": "<b>db</b>", "topics": "<i>a</i>", "bytes": 3 << 30, "seconds": 130,
                   "state": "paused"}
        lag = {"durable": False, "bytes": 4 << 30, "bytes_max": 4 << 30, "seconds": 200, "seconds_max": 86400,
               "undelivered_bytes": 5 << 20, "waits_for": "disk", "readers": [slowest, reader, reader]}
        page = self.open_with("#/topics", {"lag": lag})
        rows = page.get_by_role("table", name="Subscribers that are behind").get_by_role("row")
        expect(rows).to_have_count(4)
        expect(rows.nth(1).get_by_role("cell")).to_have_text(["<b>db</b>", "<i>a</i>", "3.0 GiB", "2 min", "paused"])
        expect(rows.nth(2).get_by_role("cell")).to_have_text(["ffffffff", "logs", "2.0 KiB", "3 s", "accepts gaps"])
        for text in ["a restart loses them", "5.0 MiB are not yet delivered", "Publishers wait for the disk"]:
            expect(page.locator(".lag")).to_contain_text(text)
        self.assert_accessible(page)
        page.set_viewport_size(PHONE)
        self.assert_fits(page)

    def test_journals_show_their_holders_sizes_and_readers(self) -> None:
        holders = [{"id": name * 32, "name": name, "state": state, "lag_bytes": 0}
                   for name, state in [("a", "leader"), ("b", "follower"), ("c", "failing")]]
        reader = {"name": "<b>ledger</b>", "topics": "sales/#", "next_offset": 4, "lag": 17, "reading": False}
        sales = {"level": "sales", "available": True, "tolerated_failures": 0, "holders": holders,
                 "bytes": 1 << 30, "bytes_max": 4 << 30, "seconds": 130, "readers": [reader]}
        down = {"level": "down", "available": False, "tolerated_failures": 0, "holders": [], "readers": []}
        page = self.open_with("#/topics", {"journals": [sales, down]})
        rows = page.get_by_role("table", name="Journals").get_by_role("row")
        expect(rows.nth(1).get_by_role("cell")).to_have_text(
            ["sales", "a (leader), b, c (failing)", "1.0 of 4.0 GiB", "2 min", "no failure tolerated"])
        expect(rows.nth(2)).to_contain_text("no quorum")
        readers = page.get_by_role("table", name="Named readers").get_by_role("row")
        expect(readers.nth(1).get_by_role("cell")).to_have_text(["<b>ledger</b>", "sales/#", "17", "absent"])
        self.assert_accessible(page)
        page.set_viewport_size(PHONE)
        self.assert_fits(page)

    def test_a_message_shows_its_time_of_publishing(self) -> None:
        message = {"topic": "old", "from": "0" * 32, "for_all": False, "headers": {}}
        published = datetime(2020, 3, 4, 5, 6, 7).astimezone()
        messages = [{**message, "text": "dated", "time": published.isoformat()},
                    {**message, "text": "timeless", "time": None}]
        page = self.open_topic("old", [{"message": it} for it in messages])
        lines = page.get_by_role("log").get_by_role("listitem")
        expect(lines.filter(has_text="dated").first.locator("time")).to_have_text("4 Mar 05:06:07")
        timeless = lines.filter(has_text="timeless").first.locator("time")
        expect(timeless).to_have_attribute("title", re.compile("^Received"))

    def test_messages_are_filtered_by_headers(self) -> None:
        page = self.open("#/topics/metrics%2Fload")
        log = page.get_by_role("log")
        expect(log.get_by_role("link", name=re.compile("^(web|db)-")).first).to_be_visible()
        expect(page.get_by_text("Published by")).to_contain_text("web-1")
        field = page.get_by_label("Only with headers")
        field.fill("load > 9")
        expect(page).to_have_url(re.compile("where=load%20%3E%209"))
        expect(log.get_by_text(re.compile(r"^load=[0-8]"))).to_have_count(0)
        expect(log.get_by_text(re.compile(r"^load=9")).first).to_be_visible()
        field.fill("load >")
        expect(page.get_by_text("a value is missing")).to_be_visible()
        expect(log.get_by_text(re.compile(r"^load=9")).first).to_be_visible()

    def test_pause_keeps_the_list_as_it_is(self) -> None:
        page = self.open("#/topics/metrics%2Fload")
        first = page.get_by_role("log").get_by_role("listitem").first
        expect(first).to_be_visible()
        page.get_by_role("button", name="Pause").click()
        held = first.inner_text()
        resume = page.get_by_role("button", name=re.compile(r"^Resume: \d+ new"))
        expect(resume).to_be_visible()
        self.assertEqual(first.inner_text(), held)
        resume.click()
        expect(first).not_to_have_text(held, use_inner_text=True)

    def test_a_loss_stays_visible_when_old_lines_are_dropped(self) -> None:
        message = {"topic": "busy", "from": "0" * 32, "for_all": False, "headers": {}}
        texts = [{"text": f"message {at}"} for at in range(700)]
        bodies = [*texts, {"hex": "00ff"}, {"text": "x" * 5000 + "end"}]
        messages = [{"message": {**message, **it}} for it in bodies]
        page = self.open_topic("busy", [{"missed": "7 messages"}, *messages, {"missed": "12 messages"}])
        lines = page.get_by_role("log").get_by_role("listitem")
        expect(lines.first).to_contain_text("12 messages missed")
        expect(lines).to_have_count(500)
        expect(page.get_by_text("This page has missed")).to_contain_text(re.compile("12 messages at .*, 7 messages at"))
        expect(lines.nth(2)).to_contain_text("00ffBytes, in hex")
        page.get_by_role("button", name="Show 1,003 more characters").click()
        expect(lines.nth(1)).to_contain_text("xend")

    def test_a_browser_without_shared_workers_has_its_own_stream(self) -> None:
        page = self.open("v1/agent")
        page.add_init_script("delete window.SharedWorker")
        page.goto(f"{self.site}#/topics/metrics%2Fload")
        expect(page.get_by_role("log").get_by_role("listitem").first).to_be_visible()

    def test_messages_are_published_with_headers(self) -> None:
        page = self.open("#/topics")
        page.get_by_label("Topic", exact=True).fill("news")
        page.get_by_label("Message", exact=True).fill("<i>first</i>")
        page.get_by_label("Headers", exact=True).fill("price = 1")
        page.get_by_role("button", name="Publish", exact=True).click()
        expect(page.get_by_text("Headers are written as name=value")).to_be_visible()
        page.get_by_label("Headers", exact=True).fill('price=12.5 note="für alle"')
        page.get_by_label("Retain the last").fill("2")
        with page.expect_request(re.compile(r"/v1/topics/news\?keep=2$")) as sent:
            page.get_by_role("button", name="Publish", exact=True).click()
        self.assertEqual(json.loads(sent.value.headers["spinglass-headers"]), {"price": 12.5, "note": "für alle"})
        # The topic opens, with its retained message.
        expect(page.get_by_role("heading", name="news")).to_be_visible()
        line = page.get_by_role("log").get_by_role("listitem")
        expect(line).to_contain_text("<i>first</i>")
        expect(line).to_contain_text("price=12.5, note=für alle")

    def test_an_open_topic_is_accessible_and_a_page_on_phones(self) -> None:
        page = self.open("#/topics/orders%2Feu")
        expect(page.get_by_role("log").get_by_role("listitem").first).to_be_visible()
        self.assert_accessible(page)
        page.set_viewport_size(PHONE)
        self.assert_fits(page)
        expect(page.get_by_role("table")).to_be_hidden()
        page.get_by_role("button", name="Close").click()
        expect(page.get_by_role("table", name="Topics")).to_be_visible()
        self.assert_fits(page)
