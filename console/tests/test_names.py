"""Machines without a name, and internal topics."""

import re

from console import ConsoleTest, expect


class Names(ConsoleTest):
    options = ("--machines", "3", "--calm")

    def test_a_machine_without_a_name_is_shown_with_its_host_name(self) -> None:
        self.inject("unnamed/attic")
        page = self.open()
        for name in ("overview", "machines?q=attic", "services/web", "store", "health"):
            with self.subTest(name):
                self.show(page, name)
                expect(page.get_by_role("main")).to_contain_text("attic")
                expect(page.get_by_role("main")).not_to_contain_text("00000004")
        page.get_by_role("combobox", name="Search").fill("atti")
        page.get_by_role("option", name="attic").click()
        expect(page.get_by_role("heading", name="attic")).to_be_visible()
        expect(page).to_have_url(re.compile("#/machines/00000004"))

    def test_internal_topics_are_shown_on_request(self) -> None:
        page = self.open("#/topics")
        topics = page.get_by_role("table", name="Topics")
        expect(topics).to_contain_text("alarms")
        expect(topics).not_to_contain_text("&store")
        expect(topics).not_to_contain_text("1b06c8c6")
        expect(page.get_by_role("main")).to_contain_text("1 topic is known here only by hash")
        page.get_by_label("Show internal").check()
        expect(topics).to_contain_text("&store")
        expect(topics).to_contain_text("1b06c8c6")
