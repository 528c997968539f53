// The theme (system, light or dark), persisted in localStorage.

import { signal } from "@preact/signals";

export type Theme = "system" | "light" | "dark";
const STORAGE_KEY = "theme";

export const theme = signal<Theme>("system");
/** Incremented when the colours change, because canvases must be redrawn explicitly. */
export const paletteVersion = signal(0);

export function setTheme(selected: Theme): void {
  theme.value = selected;
  localStorage.setItem(STORAGE_KEY, selected);
  if (selected === "system") delete document.documentElement.dataset.theme;
  else document.documentElement.dataset.theme = selected;
  paletteVersion.value++;
}

export function start(): void {
  const stored = localStorage.getItem(STORAGE_KEY);
  if (stored === "light" || stored === "dark") setTheme(stored);
  matchMedia("(prefers-color-scheme: dark)").addEventListener(
    "change",
    () => paletteVersion.value++,
  );
}

/** The current value of a colour such as `--accent`, for a canvas. */
export function resolveColour(name: `--${string}`, element: HTMLElement): string {
  const previous = element.style.color;
  element.style.color = `var(${name})`;
  const resolved = getComputedStyle(element).color;
  element.style.color = previous;
  return resolved;
}
