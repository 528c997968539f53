// The field for a query. It grows with the text, and suggests how a word may go on.

import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { complete, type Completion, type Schema, type Suggestion } from "./complete";

interface Props {
  value: string;
  columns: readonly Suggestion[];
  schema: Schema | undefined;
  onChange: (value: string) => void;
  onRun: () => void;
}

/** The agent's limit, in bytes. */
const LENGTH_MAX = 768;

export function Editor({ value, columns, schema, onChange, onRun }: Props): VNode {
  const field = useRef<HTMLTextAreaElement>(null);
  const mark = useRef<HTMLSpanElement>(null);
  const list = useRef<HTMLDivElement>(null);
  const [open, setOpen] = useState<Completion>();
  const [chosen, choose] = useState(0);
  const suggest = (isAsked = false): void => {
    const { current } = field;
    if (!current) return;
    const isOne = current.selectionStart === current.selectionEnd;
    setOpen(
      isOne ? complete(current.value, current.selectionStart, columns, isAsked, schema) : undefined,
    );
    choose(0);
  };
  const accept = ({ text }: Suggestion): void => {
    const { current } = field;
    if (!current || !open) return;
    current.setRangeText(text, open.from, open.to, "end");
    current.focus();
    onChange(current.value);
    setOpen(undefined);
  };
  useLayoutEffect(() => {
    const at = mark.current;
    const { current } = list;
    if (!at || !current) return;
    // Below the word, but within the field.
    const most = (field.current?.clientWidth ?? 0) - current.offsetWidth;
    current.style.left = `${Math.max(0, Math.min(at.offsetLeft, most))}px`;
    current.style.top = `${at.offsetTop + at.offsetHeight + 4}px`;
    current.querySelector("[aria-selected=true]")?.scrollIntoView({ block: "nearest" });
  }, [open, chosen]);
  const pressed = (event: KeyboardEvent): void => {
    if ((event.ctrlKey || event.metaKey) && event.key === "Enter") {
      setOpen(undefined);
      onRun();
    } else if (event.ctrlKey && event.key === " ") suggest(true);
    else if (!open || event.ctrlKey || event.altKey || event.shiftKey) return;
    else {
      const number = open.suggestions.length;
      const taken = open.suggestions[chosen];
      if (event.key === "ArrowDown") choose((chosen + 1) % number);
      else if (event.key === "ArrowUp") choose((chosen + number - 1) % number);
      else if (event.key === "Escape") setOpen(undefined);
      else if ((event.key === "Enter" || event.key === "Tab") && taken) accept(taken);
      else return;
    }
    event.preventDefault();
  };
  const from = open?.from ?? 0;
  return (
    <div class="editor">
      {/* The same text as in the field: it gives the field its height, and the list its place. */}
      <pre aria-hidden="true" class="field code">
        {value.slice(0, from)}
        <span ref={mark}>{value.slice(from, open?.to ?? 0)}</span>
        {value.slice(open?.to ?? 0)}{" "}
      </pre>
      <textarea
        ref={field}
        class="field code"
        aria-label="Query"
        aria-autocomplete="list"
        aria-describedby="editor-keys"
        {...(open && { "aria-controls": "suggestions", "aria-activedescendant": `way-${chosen}` })}
        maxLength={LENGTH_MAX}
        spellcheck={false}
        autocomplete="off"
        autocapitalize="off"
        value={value}
        onInput={(event) => {
          onChange(event.currentTarget.value);
          suggest();
        }}
        onKeyDown={pressed}
        onPointerDown={() => setOpen(undefined)}
        onBlur={() => setOpen(undefined)}
      />
      {open && (
        <div
          ref={list}
          id="suggestions"
          class="suggestions"
          role="listbox"
          aria-label="Suggestions"
          // The field keeps the focus, or the list would close first.
          onPointerDown={(event) => event.preventDefault()}
        >
          {open.suggestions.map((it, at) => (
            <div
              key={it.text}
              id={`way-${at}`}
              role="option"
              aria-selected={at === chosen}
              onClick={() => accept(it)}
            >
              <code>{it.text}</code>
              <span class="second cut">{it.says}</span>
            </div>
          ))}
        </div>
      )}
    </div>
  );
}
