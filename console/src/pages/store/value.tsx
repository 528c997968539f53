// The value of one key, as text or in hex.

import type { VNode } from "preact";
import { api, addressOf, keyPath } from "../../api";
import { Empty } from "../../components/empty";
import { Panel } from "../../components/panel";
import { useAnswer } from "../../data";
import { bytes } from "../../units";

/** Longer values are cut; the download has all of them. */
const SHOWN_BYTES = 16_384;

function decode(buffer: ArrayBuffer): { text: string; size: number; isBinary: boolean } {
  const size = buffer.byteLength;
  const start = new Uint8Array(buffer).subarray(0, SHOWN_BYTES);
  try {
    // Streaming accepts a character that is cut at the end.
    const text = new TextDecoder("utf-8", { fatal: true }).decode(start, {
      stream: size > SHOWN_BYTES,
    });
    if (!text.includes("\0")) return { text, size, isBinary: false };
  } catch {
    // Not UTF-8.
  }
  const text = Array.from(start, (byte) => byte.toString(16).padStart(2, "0")).join(" ");
  return { text, size, isBinary: true };
}

export function Value({ name, onClose }: { name: string; onClose: () => void }): VNode {
  const { value, error } = useAnswer(async (stop) => decode(await api.value(name, stop)), [name], {
    everyMs: 5000,
  });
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
        <Empty kind="failed" says={error.message} />
      ) : !value ? (
        <Empty kind="loading" says="The value is loading" />
      ) : (
        <div class="part">
          <pre tabIndex={0} role="group" aria-label="Value">
            {value.text}
          </pre>
          <p class="paging">
            <span class="second grow">
              {value.isBinary ? "Binary" : "Text"}, {bytes(value.size)}
              {value.size > SHOWN_BYTES && `; the first ${bytes(SHOWN_BYTES)} are shown`}
            </span>
            <a class="button" href={addressOf(keyPath(name))} download={name}>
              Download
            </a>
          </p>
        </div>
      )}
    </Panel>
  );
}
