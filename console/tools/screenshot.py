"""Takes screenshots of pages of a running console, in headless Chromium.

    python tools/screenshot.py http://127.0.0.1:8800/ OUT_FOLDER '#/machines' '#/topics' [--width 1280 390] [--dark] [--whole]

Needs the same packages and browser as the tests: see `tests/browser.py`.
"""

import argparse
import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests"))
from browser import launch

HEIGHTS = {390: 844}


def main() -> None:
    """Takes a screenshot of each page at each width, in both themes if asked."""
    parser = argparse.ArgumentParser()
    parser.add_argument("site")
    parser.add_argument("folder", type=Path)
    parser.add_argument("pages", nargs="+")
    parser.add_argument("--width", type=int, nargs="+", default=[1280])
    parser.add_argument("--dark", action="store_true", help="also in the dark theme")
    parser.add_argument("--whole", action="store_true", help="the whole page, not only what fits")
    parser.add_argument("--wait", type=int, default=900, help="milliseconds before each screenshot")
    args = parser.parse_args()
    args.folder.mkdir(parents=True, exist_ok=True)
    for width in args.width:
        size = {"width": width, "height": HEIGHTS.get(width, 900)}
        for theme in ("light", "dark") if args.dark else ("light",):
            page = launch().new_page(viewport=size, color_scheme=theme)
            page.on("pageerror", lambda error: print(f"the page failed: {error}", file=sys.stderr))
            page.on("console", lambda message: message.type in ("error", "warning")
                    and print(f"{message.type}: {message.text}", file=sys.stderr))
            for address in args.pages:
                page.goto(args.site + address)
                page.wait_for_timeout(args.wait)
                scroll_width = page.evaluate("document.documentElement.scrollWidth")
                if scroll_width > width:
                    print(f"{address} is {scroll_width} pixels wide at {width}", file=sys.stderr)
                name = re.sub(r"\W+", "-", address).strip("-") or "overview"
                path = args.folder / f"{name}-{width}-{theme}.png"
                page.screenshot(path=path, full_page=args.whole)
                print(path)
            page.close()


if __name__ == "__main__":
    main()
