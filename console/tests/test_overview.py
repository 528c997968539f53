"""The overview: fleet status, the map, and recent events."""

import json
import re

from console import PHONE, ConsoleTest, alarm, expect


class Overview(ConsoleTest):
    def test_it_shows_the_fleet_status(self) -> None:
        page = self.open()
        expect(page.get_by_role("heading", level=1)).to_have_text(re.compile(r"2 machines are down since \d\d:\d\d"))
        parts = ["Degraded", "997 of 1,000 up, 1 suspect", " regions", "Tolerates 1 failure", "11 of 12 instances"]
        expect(page.locator(".parts dd")).to_contain_text(parts)
        issues = page.get_by_role("region", name="Needs attention").get_by_role("listitem")
        expect(issues).to_have_count(4)
        expect(issues.first).to_contain_text("Service api has 3 of 4 instances healthy")
        expect(issues.nth(1)).to_contain_text("fra-017 and fra-031 in /eu/frankfurt are down")
        issues.get_by_role("link", name="Show both").click()
        expect(page.get_by_role("row")).to_have_count(3)

    def test_a_failure_is_shown_at_once(self) -> None:
        page = self.open(polls=False)
        expect(page.get_by_role("heading", level=1)).to_contain_text("2 machines")
        recover = self.inject_fault("fail/fra-040", undo="back/fra-040")
        expect(page.get_by_role("heading", level=1)).to_contain_text("3 machines are down, the last")
        recover()
        expect(page.get_by_role("heading", level=1)).to_contain_text("2 machines")

    def test_an_outage_outranks_machines_that_are_down_and_has_its_colour(self) -> None:
        page = self.open()
        expect(page.get_by_role("link", name="Degraded")).to_have_css("color", "rgb(138, 86, 0)")
        self.inject_fault("store/no_quorum", undo="store/available")
        page.reload()
        expect(page.get_by_role("heading", level=1)).to_have_text("The store is unavailable")
        for name in ("Failing", "No quorum"):
            expect(page.get_by_role("link", name=name)).to_have_css("color", "rgb(192, 38, 45)")

    def test_an_agent_that_is_cut_off_calls_its_counts_the_last_known(self) -> None:
        page = self.open_with("", {"alarms": [alarm("cut_off", "this agent has lost contact", severe=True)]})
        expect(page.locator(".parts")).to_contain_text("Last known: 997 of 1,000 up")
        expect(page.get_by_text("This agent has been cut off from all others since")).to_be_visible()
        self.assert_accessible(page)
        self.assert_fits_everywhere(page)
        page.unroute("**/v1/alarms")
        page.reload()
        expect(page.get_by_role("link", name="997 of 1,000 up, 1 suspect", exact=True)).to_be_visible()
        expect(page.get_by_text("cut off from all others")).to_be_hidden()

    def test_the_map_zooms_by_keyboard(self) -> None:
        page = self.open()
        page.get_by_role("link", name="/eu/frankfurt: 78 machines, 2 down").focus()
        page.keyboard.press("ArrowRight")
        expect(page.get_by_role("link", name="/eu/paris: 58 machines")).to_be_focused()
        page.keyboard.press("Enter")
        expect(page.get_by_role("heading", name="All regions / eu / paris")).to_be_visible()
        expect(page.get_by_role("link", name="par-058")).to_be_visible()
        page.keyboard.press("Escape")
        expect(page.get_by_role("heading", name="All regions / eu")).to_be_visible()

    def test_colours_are_in_the_url(self) -> None:
        page = self.open()
        page.get_by_role("button", name="Load").click()
        expect(page).to_have_url(re.compile("by=load"))
        page.get_by_label("Colour: others").select_option("role")
        expect(page.get_by_text(re.compile(r"^web: \d+"))).to_be_visible()

    def test_a_phone_shows_it_without_scrolling_sideways(self) -> None:
        page = self.open(viewport=PHONE)
        expect(page.get_by_role("heading", level=1)).to_be_visible()
        self.assert_fits(page)


class Large(ConsoleTest):
    options = ("--machines", "10000", "--calm")

    def test_only_counts_of_other_regions_are_loaded(self) -> None:
        page = self.open()
        expect(page.get_by_role("main")).to_contain_text("9,997 of 10,000 up")
        page.get_by_role("link", name="/asia/seoul").click()
        expect(page.get_by_role("link", name="seo-001")).to_be_visible()


class Small(ConsoleTest):
    options = ("--machines", "3", "--calm")

    def test_each_machine_has_a_card(self) -> None:
        page = self.open()
        expect(page.get_by_role("heading", level=1)).to_have_text("All 3 machines are up")
        expect(page.get_by_role("link", name="web-1").first).to_be_visible()

    def test_a_reason_is_listed_if_nothing_else_explains_it(self) -> None:
        text = "machines that other agents of this region report as down: 1"
        reason = {"status": "degraded", "subject": "members", "name": None, "text": text, "advice": "ask them"}
        page = self.open_with("", {"status": {"status": "degraded", "reasons": [reason]}})
        issues = page.get_by_role("region", name="Needs attention").get_by_role("listitem")
        expect(issues).to_have_text([f"{text.capitalize()}Ask them."])

    def test_a_lost_quorum_is_listed_once(self) -> None:
        self.inject_fault("store/no_quorum", undo="store/available")
        self.inject_fault("alarm", undo="alarm")
        status = json.loads(self.request("GET", "v1/status"))
        says = "this agent reaches no quorum of the store's keepers"
        next(it for it in status["reasons"] if it["subject"] == "alarm").update(name="store", text=says)
        page = self.open_with("", {"status": status, "alarms": [alarm("store", says)]})
        expect(page.get_by_role("link", name="Failing")).to_be_visible()
        issues = page.get_by_role("region", name="Needs attention").get_by_role("listitem")
        expect(issues).to_have_text([re.compile("^The store is unavailable")])

    def test_an_agent_without_samples_shows_no_empty_box(self) -> None:
        page = self.open()
        expect(page.locator(".figures")).to_be_visible()
        charts = page.request.get(f"{self.site}v1/charts").json()
        page.route("**/v1/charts*", lambda route: route.fulfill(json={**charts, "series": {}}))
        with page.expect_response("**/v1/charts*"):
            page.reload()
        expect(page.get_by_role("heading", name="Add a machine")).to_be_visible()
        expect(page.locator(".figures")).to_have_count(0)

    def test_the_command_for_another_machine_fits_the_agents_address(self) -> None:
        page = self.open()
        agent_info = page.request.get(f"{self.site}v1/agent").json()
        page.route("**/v1/agent", lambda route: route.fulfill(json=agent_info))
        for address, ending in [
            ("10.0.0.1:7710", "0.0.0.0 --seeds 10.0.0.1"),
            ("[fd00::1]:7711", "'[::]' --seeds '[fd00::1]:7711'"),
            ("127.0.0.1:7710", "ADDRESS"),
            ("[::1]:7710", "ADDRESS"),
        ]:
            agent_info["address"] = address
            page.reload()
            command = f"spinglass agent --group-key group.key --region /eu/paris --bind {ending}"
            expect(page.get_by_text(command, exact=True)).to_be_visible()
            expect(page.get_by_text("Other machines can't reach")).to_have_count(int(ending == "ADDRESS"))
