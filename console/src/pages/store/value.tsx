// The value of one key, as text or in hex.

import type { VNode } from "preact";
import { api, apiUrl, keyPath } from "../../api";
import { EmptyState } from "../../components/empty-state";
import { Panel } from "../../components/panel";
import { useQuery } from "../../data";
import { formatBytes } from "../../units";

/** Longer values are truncated; the download is complete. */
const PREVIEW_BYTES = 16_384;

function decode(buffer: ArrayBuffer): { text: string; size: number; isBinary: boolean } {
  const size = buffer.byteLength;
  const start = new Uint8Array(buffer).subarray(0, PREVIEW_BYTES);
  try {
    // Streaming accepts a character that is cut at the end.
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(start, {
      stream: size > PREVIEW_BYTES,
    });
    if (!text.includes("\0")) return { text, size, isBinary: false };
  } catch {
    // Not UTF-8.
  }
  const text = Array.from(start, (byte) => byte.toString(16).padStart(2, "0")).join(" ");
  return { text, size, isBinary: true };
}

export function Value({ name, onClose }: { name: string; onClose: () => void }): VNode {
  const { value, error } = useQuery(
    async (signal) => decode(await api.value(name, signal)),
    [name],
    { intervalMs: 5000 },
  );
  return (
    <Panel
      title={name}
      class="value"
      actions={
        <button type="button" class="button" onClick={onClose}>
          Close
        </button>
      }
    >
      {error ? (
        <EmptyState kind="failed" message={error.message} />
      ) : !value ? (
        <EmptyState kind="loading" message="The value is loading" />
      ) : (
        <div class="part">
          <pre tabIndex={0} role="group" aria-label="Value">
            {value.text}
          </pre>
          <p class="paging">
            <span class="second grow">
              {value.isBinary ? "Binary" : "Text"}, {formatBytes(value.size)}
              {value.size > PREVIEW_BYTES && `; the first ${formatBytes(PREVIEW_BYTES)} are shown`}
            </span>
            <a class="button" href={apiUrl(keyPath(name))} download={name}>
              Download
            </a>
          </p>
        </div>
      )}
    </Panel>
  );
}
