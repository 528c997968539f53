"""The pictures of docs/guides/console.md: each page on a laptop and on a phone.

`cargo xtask console --pictures` writes them there. Otherwise they are only made, and thrown away.
"""

import base64
import os
import tempfile
from pathlib import Path

from console import PHONE, ROOT, ConsoleTest, expect

# The pictures' names, and what they show.
SCREENSHOTS = {
    "overview": "#/overview",
    "machines": "#/machines/fra-017?zone=/eu/frankfurt",
    "topics": "#/topics/metrics%2Fload",
    "sql": "#/sql",
    "summaries": "#/summaries",
    "services": "#/services/api",
    "health": "#/health",
}
SIZES = ({"width": 1280, "height": 800}, PHONE)
# For charts, and for some messages. Pictures that are thrown away need neither.
SETTLE_MS = 2500 if "PICTURES" in os.environ else 0
BYTES_MAX = 100_000


class Pictures(ConsoleTest):
    def test_the_manual_shows_every_page(self) -> None:
        manual = (ROOT.parent / "docs/guides/console.md").read_text(encoding="utf-8")
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        folder = Path(os.environ.get("PICTURES", temporary.name))
        folder.mkdir(exist_ok=True)
        for size in SIZES:
            for name, address in SCREENSHOTS.items():
                picture = f"{name}-{size['width']}.webp"
                with self.subTest(picture):
                    self.assertIn(f"(../console/{picture})", manual)
                    page = self.open(address, viewport=size)
                    expect(page.get_by_role("main").get_by_role("heading").first).to_be_visible()
                    page.wait_for_timeout(SETTLE_MS)
                    expect(page.get_by_role("main").locator(".loading")).to_have_count(0)
                    browser = page.context.new_cdp_session(page)
                    # Playwright itself has no format that is this small.
                    screenshot = browser.send("Page.captureScreenshot", {"format": "webp", "quality": 85})
                    data = base64.b64decode(screenshot["data"])
                    self.assertLess(len(data), BYTES_MAX)
                    (folder / picture).write_bytes(data)
                    page.close()
