"""The labels that name a concept."""

from console import ConsoleTest, expect

LABELS = {
    "overview": ["Load in /eu/frankfurt"],
    "machines/fra-002?zone=/eu/frankfurt": ["Booted"],
    "topics": ["Subscribed share", "Retain the last"],
    "services/api": ["In rotation"],
    "store": ["Fencing token"],
    "items": ["Watched topic"],
    "mqtt": ["Subscriptions"],
    "health": ["Retransmissions and losses", "(leader)"],
}


class Labels(ConsoleTest):
    options = ("--machines", "100", "--calm")

    def test_the_usual_terms_are_shown_and_fit_their_columns(self) -> None:
        page = self.open()
        main = page.get_by_role("main")
        for name, labels in LABELS.items():
            self.show(page, name)
            for text in labels:
                with self.subTest(text):
                    expect(main.get_by_text(text).filter(visible=True).first).to_be_visible()
                    for header in main.get_by_role("columnheader", name=text).all():
                        self.assertTrue(header.evaluate("it => it.scrollWidth <= it.clientWidth"))
