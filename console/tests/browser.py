"""Helpers for tests of the console in headless Chromium.

They need the packages playwright and axe-playwright-python. CHROMIUM names the browser, by default the `chromium`
on the PATH.
"""

import os
import shutil
import statistics
import unittest
from collections.abc import Callable

from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import Browser, Page, Playwright, expect, sync_playwright

PHONE = {"width": 390, "height": 844}
WIDTHS = (375, 390, 768, 1280, 2560)
PAGES = ("overview", "machines", "topics", "services", "store", "sql", "summaries", "health")

# Machines that run tests may be busy.
expect.set_options(timeout=15_000)

# Records the time of first content: the heading renders with the data.
FIRST_CONTENT = """new MutationObserver((_, observer) => {
    if (document.querySelector("main h1")) {
        window.firstContent = performance.now();
        observer.disconnect();
    }
}).observe(document, { childList: true, subtree: true });"""

# Collects the content's interactive elements, except those reached by arrow keys, such as table rows.
COLLECT = """() => {
    const all = document.querySelectorAll("main :is(a[href], button, input, select, textarea, [tabindex='0'])");
    window.unreached = new Set([...all].filter((it) =>
        !it.disabled && it.tabIndex >= 0 && it.checkVisibility({ visibilityProperty: true })));
    document.activeElement.blur();
}"""
# Marks the focused element as reached. Returns whether the focus has left the content.
REACH = """() => {
    const { activeElement: focused } = document;
    window.unreached.delete(focused);
    const main = document.querySelector("main");
    return focused === document.body ||
        !!(main.compareDocumentPosition(focused) & Node.DOCUMENT_POSITION_FOLLOWING) && !main.contains(focused);
}"""
UNREACHED = """() => [...window.unreached].filter((it) => it.isConnected && it.checkVisibility())
    .map((it) => it.outerHTML.slice(0, 200))"""
STEPS_MAX = 300

# Computes the milliseconds from the agent's failure event until the heading shows it.
WATCH = """() => {
    const reported = new Promise((resolve) => {
        new EventSource("v1/events").addEventListener("history", ({ data }) => {
            if (JSON.parse(data).kind === "failed") resolve(performance.now());
        });
    });
    const { textContent: before } = document.querySelector("main h1");
    const shown = new Promise((resolve) => {
        const check = () => {
            const now = document.querySelector("main h1")?.textContent ?? "";
            if (now !== before && now.includes("down")) resolve(performance.now());
        };
        new MutationObserver(check).observe(document.body, { childList: true, subtree: true, characterData: true });
    });
    // Real agents detect a failure only after several silent rounds.
    const timeout = new Promise((_, reject) => { setTimeout(reject, 60_000, new Error("no failure is shown")); });
    window.shownAfter =
        Promise.race([timeout, Promise.all([reported, shown])])
            .then(([from, to]) => Math.max(0, to - from));
    return new Promise((resolve) => { setTimeout(resolve, 500); });
}"""


class BrowserTest(unittest.TestCase):
    """Tests that share a browser."""

    # The console's URL, with a trailing slash.
    site: str
    playwright: Playwright
    browser: Browser

    @classmethod
    def setUpClass(cls) -> None:
        cls.playwright = sync_playwright().start()
        cls.addClassCleanup(cls.playwright.stop)
        cls.browser = cls.playwright.chromium.launch(
            executable_path=os.environ.get("CHROMIUM", shutil.which("chromium")))
        cls.addClassCleanup(cls.browser.close)

    def open(self, address: str = "", site: str | None = None, **options: object) -> Page:
        """Opens a page such as `#/machines`. The test fails if its script does."""
        page = self.browser.new_page(**options)
        self.addCleanup(page.close)
        page.set_default_timeout(20_000)
        errors: list[str] = []
        page.on("pageerror", lambda error: errors.append(str(error)))
        page.on("console", lambda message: message.type == "error" and "ERR_" not in message.text
                and "status of 4" not in message.text and errors.append(message.text))
        self.addCleanup(lambda: self.assertEqual(errors, []))
        page.add_init_script(FIRST_CONTENT)
        page.goto((site or self.site) + address)
        return page

    def show(self, page: Page, name: str) -> None:
        """Goes to a page by its name, and waits for its content."""
        page.goto(f"{page.url.split('#')[0]}#/{name}")
        expect(page.get_by_role("main").get_by_role("heading").first).to_be_visible()
        expect(page.get_by_role("main").locator(".loading")).to_have_count(0)

    def assert_accessible(self, page: Page) -> None:
        """Fails if axe finds anything, in the light or the dark theme."""
        for theme in ("light", "dark"):
            page.emulate_media(color_scheme=theme)
            page.wait_for_timeout(200)
            found = Axe().run(page).response["violations"]
            failures = [f"{it['id']} at {node['target']}: {node['failureSummary']}"
                    for it in found for node in it["nodes"][:3]]
            self.assertFalse(failures, "\n".join([theme, *failures]))

    def assert_fits(self, page: Page) -> None:
        """Fails if the page scrolls sideways."""
        for _ in range(10):
            inner, scroll_width = page.evaluate("[innerWidth, document.documentElement.scrollWidth]")
            if scroll_width <= inner:
                return
            # The map follows a new size in the next frames.
            page.wait_for_timeout(100)
        self.fail(f"the page is {scroll_width} pixels wide, the window {inner}")

    def assert_fits_everywhere(self, page: Page) -> None:
        """Fails if the page scrolls sideways on a phone, a tablet, a laptop or a wide screen."""
        for width in WIDTHS:
            page.set_viewport_size({"width": width, "height": 900})
            self.assert_fits(page)
        page.set_viewport_size({"width": 1280, "height": 900})

    def assert_reachable(self, page: Page) -> None:
        """Fails if the Tab key does not reach every interactive element and then leave the content."""
        page.evaluate(COLLECT)
        for _ in range(STEPS_MAX):
            page.keyboard.press("Tab")
            if page.evaluate(REACH):
                break
        else:
            self.fail(f"after {STEPS_MAX} steps the focus is still in the content")
        self.assertEqual(page.evaluate(UNREACHED), [])

    def measured(self, name: str, value: float) -> None:
        """Prints a figure for `cargo xtask bars console`."""
        print(f"MEASURED {name} {value:.2f}", flush=True)

    def measure_first_content(self) -> None:
        """Prints the milliseconds to first content: the median of five runs.

        The cache is cold. Browser startup is excluded.
        """
        found = []
        for _ in range(5):
            page = self.open("v1/agent")
            page.goto(self.site)
            expect(page.get_by_role("heading", level=1)).to_be_visible()
            found.append(page.evaluate("window.firstContent"))
            page.close()
        self.measured("first_content_ms", statistics.median(found))

    def measure_failure(self, page: Page, fail: Callable[[], object]) -> None:
        """Fails a machine, and prints the milliseconds from the agent's event to the overview's update."""
        page.evaluate(WATCH)
        fail()
        self.measured("failure_shown_ms", page.evaluate("window.shownAfter"))


__all__ = ["PAGES", "PHONE", "BrowserTest", "Page", "expect"]
