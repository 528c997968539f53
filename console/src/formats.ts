// Number and date formatters, and name collation. Each takes milliseconds to construct, so they are
// created lazily.

function lazy<T>(create: () => T): () => T {
  let cached: T | undefined;
  return () => (cached ??= create());
}

export const integerFormat = lazy(() => new Intl.NumberFormat("en", { maximumFractionDigits: 0 }));
export const oneDecimalFormat = lazy(
  () => new Intl.NumberFormat("en", { maximumFractionDigits: 1, minimumFractionDigits: 1 }),
);

export const timeFormat = lazy(
  () => new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit" }),
);
export const exactTimeFormat = lazy(
  () => new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" }),
);
export const dayFormat = lazy(
  () => new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short" }),
);
export const dateTimeFormat = lazy(
  () => new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "long" }),
);

const collator = lazy(() => new Intl.Collator("en", { numeric: true }));

/** Compares names: `web-9` comes before `web-10`. */
export function byName(a: string, b: string): number {
  return collator().compare(a, b);
}
