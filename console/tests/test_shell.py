"""The app shell: navigation, search, keys, themes, the token, and a lost connection."""

import json
import re
import time

from console import PHONE, ConsoleTest, expect, wait

PAGES = ("overview", "machines", "topics", "services", "sql", "summaries", "health")

# Collects the banners about a lost connection, however briefly they show.
RECORD_ALERTS = """window.alerts = [];
new MutationObserver(() => {
    const text = document.querySelector(".bar[role=alert]")?.textContent;
    if (text && !alerts.includes(text)) alerts.push(text);
}).observe(document, { childList: true, subtree: true });"""


class Shell(ConsoleTest):
    def test_every_page_is_accessible_and_fits(self) -> None:
        page = self.open()
        for name in PAGES:
            with self.subTest(name):
                self.show(page, name)
                expect(page.locator(f"main.page-{name} > *").first).to_be_attached()
                self.assert_accessible(page)
                for width in (390, 768, 1280, 2560):
                    page.set_viewport_size({"width": width, "height": 900})
                    self.assert_fits(page)
                page.set_viewport_size({"width": 1280, "height": 900})

    def test_legacy_urls_lead_to_the_same_content(self) -> None:
        page = self.open("#/zones/eu")
        expect(page.get_by_role("heading", name="All regions / eu")).to_be_visible()
        for old, new in (("hosts", "machines"), ("members", "health"), ("nothing", "overview")):
            page.goto(f"{self.site}#/{old}")
            expect(page.locator(f"main.page-{new}")).to_be_visible()

    def test_search_by_keyboard(self) -> None:
        page = self.open()
        expect(page.get_by_text("Live from fra-001")).to_be_visible()
        page.keyboard.press("/")
        page.keyboard.type("tok-01")
        expect(page.get_by_role("option").first).to_contain_text("tok-010")
        page.keyboard.press("ArrowDown")
        page.keyboard.press("Enter")
        expect(page).to_have_url(re.compile(r"#/machines/tok-011\?zone=/asia/tokyo$"))
        expect(page.get_by_role("heading", name="tok-011")).to_be_visible()
        page.keyboard.press("Control+k")
        page.keyboard.type("singap")
        page.keyboard.press("Enter")
        expect(page.get_by_role("heading", name="singapore")).to_be_visible()

    def test_keys_open_pages(self) -> None:
        page = self.open()
        expect(page.get_by_text("Live from fra-001")).to_be_visible()
        page.keyboard.press("?")
        expect(page.get_by_role("dialog", name="Keys")).to_be_visible()
        page.keyboard.press("Escape")
        browser = page.context.new_cdp_session(page)
        for key, name in (("m", "machines"), ("t", "topics"), ("h", "health"), ("o", "overview")):
            # The second key must follow soon, so both get one timestamp.
            now = time.time()
            for pressed in ("g", key):
                browser.send("Input.dispatchKeyEvent", {"type": "keyDown", "key": pressed, "timestamp": now})
            expect(page.locator(f"main.page-{name}")).to_be_visible()

    def test_the_theme_persists(self) -> None:
        page = self.open()
        page.get_by_role("button", name="fra-001").click()
        page.get_by_role("button", name="Dark").click()
        page.reload()
        self.assertEqual(page.evaluate("getComputedStyle(document.body).backgroundColor"), "rgb(15, 18, 22)")

    def test_a_phone_has_its_own_navigation(self) -> None:
        page = self.open(viewport=PHONE)
        page.get_by_role("button", name="More").click()
        page.get_by_role("link", name="Health", exact=True).click()
        expect(page.locator("main.page-health")).to_be_visible()
        page.get_by_role("button", name="Search").click()
        page.keyboard.type("fra-017")
        page.get_by_role("option").first.click()
        expect(page.get_by_role("heading", name="fra-017")).to_be_visible()


class Disconnected(ConsoleTest):
    options = ("--machines", "3", "--calm")

    def test_a_banner_appears_and_data_stays_visible(self) -> None:
        page = self.open()
        expect(page.get_by_text("All 3 machines are up")).to_be_visible()
        answer = self.inject_fault("silent", undo="answer")
        expect(page.get_by_role("alert")).to_contain_text("web-1 has not responded since")
        expect(page.get_by_text("All 3 machines are up")).to_be_visible()
        answer()
        expect(page.get_by_role("alert")).to_be_hidden()


class SlowRequests(ConsoleTest):
    options = ("--machines", "3", "--calm")

    def test_they_do_not_make_the_agent_look_dead_in_any_tab(self) -> None:
        self.inject_fault("stall/v1/(journals|queues|lag|sql)", undo="answer")
        first = self.open()
        first.context.add_init_script(RECORD_ALERTS)
        first.reload()
        timed_out: list[str] = []
        first.context.on("requestfailed", lambda request: timed_out.append(request.url))
        tabs = [first, *(self.open("#/topics", beside=first) for _ in range(7))]
        # The page gives up on each of the stalled requests.
        wait(lambda: first.evaluate("true") and all(
            any(url.endswith(name) for url in timed_out) for name in ("journals", "queues", "lag")))
        self.inject_fault("fail/web-2", undo="back/web-2")
        expect(first.get_by_role("link", name="Degraded")).to_be_visible()
        self.assertEqual([tab.evaluate("window.alerts") for tab in tabs], [[]] * len(tabs))


class Header(ConsoleTest):
    options = ("--machines", "3", "--calm", "--experiment")

    def test_a_laptop_shows_every_page_and_the_agents_whole_name(self) -> None:
        page = self.open()
        info = page.request.get(f"{self.site}v1/agent").json()
        page.route("**/v1/agent", lambda route: route.fulfill(json={**info, "name": "frankfurt-broker-017"}))
        page.reload()
        for width in (1280, 1366, 1441, 1600):
            page.set_viewport_size({"width": width, "height": 900})
            expect(page.get_by_role("button", name="frankfurt-broker-017")).to_be_in_viewport(ratio=1)
            expect(page.get_by_role("link", name="Experiment")).to_be_in_viewport(ratio=1)

    def test_a_long_name_is_cut_on_a_phone_only(self) -> None:
        info = json.loads(self.request("GET", "v1/agent"))
        for name in ("n" * 63, "ip-10-1-0-4.eu-central-1.compute.internal"):
            page = self.open_with("", {"agent": {**info, "name": name}}, viewport=PHONE)
            label = page.get_by_role("button", name=name).locator("> span").last
            expect(label).to_have_css("text-overflow", "ellipsis")
            for shown in PAGES:
                with self.subTest(name=name, page=shown):
                    self.show(page, shown)
                    self.assert_fits(page)
        page.set_viewport_size({"width": 1280, "height": 900})
        expect(label).to_be_in_viewport(ratio=1)
        self.assertTrue(label.evaluate("it => it.scrollWidth <= it.clientWidth"))


class LostSite(ConsoleTest):
    options = ("--machines", "3", "--calm")

    def test_one_banner_names_it_even_beside_a_worse_alarm(self) -> None:
        reason = {"status": "degraded", "subject": "alarm", "advice": "check it"}
        lost = {**reason, "name": "zone_lost", "text": "contact with /b is lost: no agent there answers"}
        for alarms in ([lost], [{**reason, "status": "failing", "name": "disk", "text": "the disk is full"}, lost]):
            page = self.open_with("", {"status": {"status": alarms[0]["status"], "reasons": alarms}}, viewport=PHONE)
            for name in ("machines", "mqtt", "services"):
                self.show(page, name)
                expect(page.locator(".bar", has_text="/b")).to_contain_text("missing from this page")
                expect(page.locator(".bar")).to_have_count(len(alarms))
                self.assert_fits(page)


class Token(ConsoleTest):
    options = ("--machines", "3", "--calm", "--token", "a token of the test")

    def test_writes_prompt_for_the_token(self) -> None:
        page = self.open("#/topics/news")
        page.get_by_label("Message", exact=True).fill("<b>hello</b>")
        page.get_by_role("button", name="Publish", exact=True).click()
        page.get_by_label("Token", exact=True).fill("a wrong one")
        page.get_by_role("button", name="Use it").click()
        expect(page.get_by_text("is no longer valid")).to_be_visible()
        page.get_by_label("Token", exact=True).fill("a token of the test")
        page.get_by_role("button", name="Use it").click()
        expect(page.get_by_role("log")).to_contain_text("<b>hello</b>")
