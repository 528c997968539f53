// The time, for components that show how long ago something was.

import { signal } from "@preact/signals";

const INTERVAL_MS = 5000;

/** The current time, a few seconds old at most. */
export const now = signal(new Date());

export function start(): void {
  const tick = (): void => {
    if (!document.hidden) now.value = new Date();
  };
  setInterval(tick, INTERVAL_MS);
  document.addEventListener("visibilitychange", tick);
}
