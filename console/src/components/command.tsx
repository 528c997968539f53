// A command to copy.

import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { COPY } from "./icons";
import "./command.css";

const COPIED_MS = 2000;

/** Copies a text, and tells for two seconds that it did. */
function useCopy(text: string): { isCopied: boolean; copy: () => void } {
  const [isCopied, setCopied] = useState(false);
  useEffect(() => {
    if (!isCopied) return;
    const timer = setTimeout(() => setCopied(false), COPIED_MS);
    return () => clearTimeout(timer);
  }, [isCopied]);
  return { isCopied, copy: () => void write(text).then(setCopied) };
}

/**
 * Returns whether it worked. Browsers have no clipboard for a page that comes by plain HTTP from
 * another machine.
 */
async function write(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return false;
  }
}

export function Command({ text }: { text: string }): VNode {
  const { isCopied, copy } = useCopy(text);
  return (
    <div class="command">
      <code>{text}</code>
      <button type="button" aria-label={`Copy ${text}`} title="Copy" onClick={copy}>
        {COPY}
      </button>
      <span class="copied" role="status">
        {isCopied && "Copied"}
      </span>
    </div>
  );
}

/** A button that copies a text which stands elsewhere. */
export function CopyButton({ text, says = "Copy" }: { text: string; says?: string }): VNode {
  const { isCopied, copy } = useCopy(text);
  return (
    <button type="button" class="button copy" onClick={copy}>
      {COPY}
      <span aria-live="polite">{isCopied ? "Copied" : says}</span>
    </button>
  );
}

/** Quotes a text for a shell. Other machines choose their names, so these may contain anything. */
export function shellQuoted(text: string): string {
  return /^[\w./][\w./:-]*$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
