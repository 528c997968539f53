"""Items and bans."""

from console import ConsoleTest, expect


class Items(ConsoleTest):
    options = ("--machines", "3", "--calm")

    def test_a_topic_is_read_on_request_and_may_be_incomplete(self) -> None:
        page = self.open("#/items")
        page.get_by_role("link", name="harbour/ships").click()
        expect(page.get_by_role("table", name="Items")).to_contain_text("<b>Alida</b>")
        self.assert_accessible(page)
        page.get_by_label("Topic or pattern").fill("far/#")
        page.get_by_label("Condition").fill("speed>15")
        with page.expect_request(lambda it: "topic=far%2F%23&where=speed%3E15" in it.url):
            page.get_by_role("button", name="Show").click()
        expect(page.get_by_role("main")).to_contain_text("Items may be missing")

    def test_a_ban_shows_its_reason_and_whether_it_is_enforced(self) -> None:
        page = self.open("#/bans")
        first = page.get_by_role("table", name="Bans").get_by_role("row").nth(1)
        expect(first).to_contain_text("12 failures on 4 machines")
        page.get_by_label("Filter").fill("2001")
        expect(first).to_contain_text("Only reported")
        self.assert_fits_everywhere(page)
