// Query history, persisted in localStorage.

import { signal } from "@preact/signals";

const STORAGE_KEY = "queries";
const HISTORY_MAX = 30;

function read(): string[] {
  try {
    const stored: unknown = JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "[]");
    return Array.isArray(stored)
      ? stored.filter((item) => typeof item === "string").slice(0, HISTORY_MAX)
      : [];
  } catch {
    return [];
  }
}

/** The newest first. */
export const queries = signal<readonly string[]>(read());

function save(all: readonly string[]): void {
  queries.value = all;
  localStorage.setItem(STORAGE_KEY, JSON.stringify(all));
}

export function addToHistory(sql: string): void {
  // Another tab may have added some.
  if (read()[0] !== sql)
    save([sql, ...read().filter((item) => item !== sql)].slice(0, HISTORY_MAX));
}

export function clearHistory(): void {
  save([]);
}
