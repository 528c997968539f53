// Rich text with links and inline code. Segments are rendered as text, never as markup.

export type Segment = string | { text: string; href: string } | { code: string };
export type Text = readonly Segment[];

/** `a`, `a and b`, `a, b and c`, or `a, b and 7 more`. */
export function joinList(items: readonly Segment[], max = 3): Text {
  const named = items.length > max ? items.slice(0, max - 1) : items;
  const last = items.length > max ? `${items.length - named.length} more` : undefined;
  const all = last === undefined ? named : [...named, last];
  return all.flatMap((item, index) =>
    index === 0 ? [item] : [index === all.length - 1 ? " and " : ", ", item],
  );
}

/** Splits a message from the agent into text and backtick-quoted code. */
export function parseInlineCode(text: string): Text {
  return text
    .split("`")
    .map((part, index) => (index % 2 ? { code: part } : part))
    .filter((part) => part !== "");
}

/** The first command in a text, to copy. */
export function firstCode(text: Text): string | undefined {
  return text.flatMap((segment) =>
    typeof segment === "object" && "code" in segment ? [segment.code] : [],
  )[0];
}

/** Capitalises the text, and adds a full stop if needed. */
export function toSentence(text: string): string {
  const capitalised = text.charAt(0).toUpperCase() + text.slice(1);
  return /[.?!]$/.test(capitalised) ? capitalised : `${capitalised}.`;
}

/** The text without its links. */
export function toPlainText(text: Text): string {
  return text
    .map((segment) =>
      typeof segment === "string" ? segment : "code" in segment ? segment.code : segment.text,
    )
    .join("");
}
