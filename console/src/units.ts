// Measurements and times, rounded for reading. Users' values are formatted in values.ts.

import { dayFormat, dateTimeFormat, oneDecimalFormat, timeFormat, integerFormat } from "./formats";

/** A non-breaking space. */
const NBSP = "\u00a0";

export type Unit = "number" | "share" | "bytes" | "bytes/s" | "per second";

/** 8240 as `8,240`, and 0.25 as `0.3`. */
export function formatCount(value: number): string {
  return Math.abs(value) >= 10 || Number.isInteger(value)
    ? integerFormat().format(value)
    : oneDecimalFormat().format(value);
}

/** 0.372 as `37 %`. */
export function formatPercent(ratio: number): string {
  return `${integerFormat().format(100 * ratio)}${NBSP}%`;
}

/** 25273536512 as `23.5 GiB`. */
export function formatBytes(value: number): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  const step = Math.min(
    units.length - 1,
    Math.max(0, Math.floor(Math.log2(Math.max(1, Math.abs(value))) / 10)),
  );
  const scaled = value / 1024 ** step;
  return `${step === 0 ? integerFormat().format(scaled) : oneDecimalFormat().format(scaled)}${NBSP}${units[step] ?? ""}`;
}

/** Used and total bytes, sharing a unit if possible: `45.9 of 127.5 GiB`. */
export function formatUsage(value: number, total: number): string {
  const [all, used] = [formatBytes(total), formatBytes(value)];
  const unit = all.slice(all.indexOf(NBSP));
  return `${used.endsWith(unit) ? used.slice(0, -unit.length) : used} of ${all}`;
}

/** A value with its unit. */
export function formatQuantity(value: number, unit: Unit): string {
  switch (unit) {
    case "share":
      return formatPercent(value);
    case "bytes":
      return formatBytes(value);
    case "bytes/s":
      return `${formatBytes(value)}/s`;
    case "per second":
      return `${formatCount(value)}/s`;
    case "number":
      return formatCount(value);
  }
}

/** `1 machine`, `2 machines`. */
export function pluralise(count: number, noun: string, plural = `${noun}s`): string {
  return `${integerFormat().format(count)} ${count === 1 ? noun : plural}`;
}

const DAY_S = 86_400;

/** An age, in whole units of the largest that fits: `12 min`. */
export function formatDuration(seconds: number): string {
  const units: [number, string, string][] = [
    [DAY_S, "day", "days"],
    [3600, "h", "h"],
    [60, "min", "min"],
  ];
  for (const [size, single, plural] of units) {
    const count = Math.floor(seconds / size);
    if (count >= (size === DAY_S ? 2 : 1)) return `${count}${NBSP}${count === 1 ? single : plural}`;
  }
  return `${Math.max(0, Math.floor(seconds))}${NBSP}s`;
}

/** A time that is left, or a limit: rounded up, in two units. `2 h`, `1 h 30 min`. */
export function formatSpan(seconds: number): string {
  const step = seconds > 2 * DAY_S ? 3600 : seconds > 3600 ? 60 : 1;
  const total = Math.ceil(seconds / step) * step;
  const rest = total % (total >= 2 * DAY_S ? DAY_S : total >= 3600 ? 3600 : 60);
  const parts = [total - rest, rest].filter((part) => part > 0);
  return parts.map(formatDuration).join(" ") || formatDuration(0);
}

/** `now`, `3 min ago`. */
export function formatAgo(date: Date, now: Date): string {
  const seconds = (now.getTime() - date.getTime()) / 1000;
  return seconds < 1 ? "now" : `${formatDuration(seconds)} ago`;
}

/** A time of today as `14:05`, an earlier one as `2 Dec`. */
export function formatClock(date: Date, now = new Date()): string {
  return now.getTime() - date.getTime() < DAY_S * 1000
    ? timeFormat().format(date)
    : dayFormat().format(date);
}

/** The time with its date and zone, for tooltips. */
export function formatDateTime(date: Date): string {
  return dateTimeFormat().format(date);
}

/** An average of users' values, which may have any magnitude. */
export function formatMean(value: number): string {
  return String(Number(value.toPrecision(6)));
}
