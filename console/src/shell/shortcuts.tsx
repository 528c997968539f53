// Global keyboard shortcuts and their help dialog.

import type { VNode } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { isTyping } from "../keyboard";
import { navigate, pageUrl } from "../router";
import { NAV_ITEMS } from "./navigation";

/** The timeout of a two-key sequence. */
const SEQUENCE_MS = 1500;

const SHORTCUTS: readonly [string, string][] = [
  ["/", "Search; Ctrl K also works in fields"],
  ...NAV_ITEMS.map(({ key, label }): [string, string] => [`g ${key}`, label]),
  ["← ↑ ↓ →", "Move in the map, tables and lists"],
  ["Enter", "Open"],
  ["Esc", "Close, or go a level up"],
  ["?", "This list"],
];

export function Shortcuts(): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  // A layout effect, so that shortcuts work from the first paint.
  useLayoutEffect(() => {
    let prefixPressedAt = 0;
    const handleKeyDown = (event: KeyboardEvent): void => {
      if (
        event.ctrlKey
        || event.metaKey
        || event.altKey
        || isTyping(event)
        || document.querySelector("dialog[open]")
      )
        return;
      if (event.key === "?") dialog.current?.showModal();
      const isSecond = event.timeStamp - prefixPressedAt < SEQUENCE_MS;
      prefixPressedAt = event.key === "g" ? event.timeStamp : -Infinity;
      const entry = isSecond && NAV_ITEMS.find((candidate) => candidate.key === event.key);
      if (entry) navigate(pageUrl(entry.name));
    };
    addEventListener("keydown", handleKeyDown);
    return () => removeEventListener("keydown", handleKeyDown);
  }, []);
  return (
    <dialog ref={dialog} class="keys" aria-labelledby="keys-title">
      <h2 id="keys-title">Keys</h2>
      <dl>
        {SHORTCUTS.map(([keys, label]) => (
          <div key={keys}>
            <dt>
              {keys.split(" ").map((key) => (
                <kbd key={key}>{key}</kbd>
              ))}
            </dt>
            <dd>{label}</dd>
          </div>
        ))}
      </dl>
      <form method="dialog" class="buttons">
        <button class="button">Close</button>
      </form>
    </dialog>
  );
}
