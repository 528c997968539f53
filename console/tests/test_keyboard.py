"""Every page without a pointer."""

from console import PAGES, ConsoleTest


class Keyboard(ConsoleTest):
    options = ("--machines", "1000", "--calm")

    def test_tab_reaches_every_control(self) -> None:
        page = self.open()
        for name in PAGES:
            with self.subTest(name):
                self.show(page, name)
                self.assert_reachable(page)
