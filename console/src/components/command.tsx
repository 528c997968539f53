// A command to copy.

import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { COPY_ICON } from "./icons";
import "./command.css";

const COPIED_MS = 2000;

/** Copies text to the clipboard, and sets `isCopied` for two seconds. */
function useCopy(text: string): { isCopied: boolean; copy: () => void } {
  const [isCopied, setCopied] = useState(false);
  useEffect(() => {
    if (!isCopied) return;
    const timer = setTimeout(() => setCopied(false), COPIED_MS);
    return () => clearTimeout(timer);
  }, [isCopied]);
  return { isCopied, copy: () => void writeClipboard(text).then(setCopied) };
}

/**
 * Returns whether it succeeded. The clipboard is unavailable over plain HTTP from a remote host.
 */
async function writeClipboard(text: string): Promise<boolean> {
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
        {COPY_ICON}
      </button>
      <span class="copied" role="status">
        {isCopied && "Copied"}
      </span>
    </div>
  );
}

/** A button that copies text without displaying it. */
export function CopyButton({ text, label = "Copy" }: { text: string; label?: string }): VNode {
  const { isCopied, copy } = useCopy(text);
  return (
    <button type="button" class="button copy" onClick={copy}>
      {COPY_ICON}
      <span aria-live="polite">{isCopied ? "Copied" : label}</span>
    </button>
  );
}

/** Quotes a shell argument. Machine names are untrusted and may contain anything. */
export function shellQuote(text: string): string {
  return /^[\w./][\w./:-]*$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
