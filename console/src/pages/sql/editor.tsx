// An auto-growing query editor with autocompletion.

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

export function Editor({ value, columns, schema, onChange, onRun }: Props): VNode {
  const field = useRef<HTMLTextAreaElement>(null);
  const mark = useRef<HTMLSpanElement>(null);
  const list = useRef<HTMLDivElement>(null);
  const [completion, setCompletion] = useState<Completion>();
  const [selected, setSelected] = useState(0);
  const suggest = (isExplicit = false): void => {
    const { current } = field;
    if (!current) return;
    const isCollapsed = current.selectionStart === current.selectionEnd;
    setCompletion(
      isCollapsed
        ? complete(current.value, current.selectionStart, columns, isExplicit, schema)
        : undefined,
    );
    setSelected(0);
  };
  const accept = ({ text }: Suggestion): void => {
    const { current } = field;
    if (!current || !completion) return;
    current.setRangeText(text, completion.from, completion.to, "end");
    current.focus();
    onChange(current.value);
    setCompletion(undefined);
  };
  useLayoutEffect(() => {
    const anchor = mark.current;
    const { current } = list;
    if (!anchor || !current) return;
    // Below the word, but within the field.
    const maxLeft = (field.current?.clientWidth ?? 0) - current.offsetWidth;
    current.style.left = `${Math.max(0, Math.min(anchor.offsetLeft, maxLeft))}px`;
    current.style.top = `${anchor.offsetTop + anchor.offsetHeight + 4}px`;
    current.querySelector("[aria-selected=true]")?.scrollIntoView({ block: "nearest" });
  }, [completion, selected]);
  const handleKeyDown = (event: KeyboardEvent): void => {
    if ((event.ctrlKey || event.metaKey) && event.key === "Enter") {
      setCompletion(undefined);
      onRun();
    } else if (event.ctrlKey && event.key === " ") suggest(true);
    else if (!completion || event.ctrlKey || event.altKey || event.shiftKey) return;
    else {
      const count = completion.suggestions.length;
      const suggestion = completion.suggestions[selected];
      if (event.key === "ArrowDown") setSelected((selected + 1) % count);
      else if (event.key === "ArrowUp") setSelected((selected + count - 1) % count);
      else if (event.key === "Escape") setCompletion(undefined);
      else if ((event.key === "Enter" || event.key === "Tab") && suggestion) accept(suggestion);
      else return;
    }
    event.preventDefault();
  };
  const from = completion?.from ?? 0;
  return (
    <div class="editor">
      {/* A mirror of the text, which sizes the field and positions the suggestions. */}
      <pre aria-hidden="true" class="field code">
        {value.slice(0, from)}
        <span ref={mark}>{value.slice(from, completion?.to ?? 0)}</span>
        {value.slice(completion?.to ?? 0)}{" "}
      </pre>
      <textarea
        ref={field}
        class="field code"
        aria-label="Query"
        aria-autocomplete="list"
        aria-describedby="editor-keys"
        {...(completion && {
          "aria-controls": "suggestions",
          "aria-activedescendant": `way-${selected}`,
        })}
        spellcheck={false}
        autocomplete="off"
        autocapitalize="off"
        value={value}
        onInput={(event) => {
          onChange(event.currentTarget.value);
          suggest();
        }}
        onKeyDown={handleKeyDown}
        onPointerDown={() => setCompletion(undefined)}
        onBlur={() => setCompletion(undefined)}
      />
      {completion && (
        <div
          ref={list}
          id="suggestions"
          class="suggestions"
          role="listbox"
          aria-label="Suggestions"
          // Keep the focus in the field, or blur would close the list before the click.
          onPointerDown={(event) => event.preventDefault()}
        >
          {completion.suggestions.map((suggestion, index) => (
            <div
              key={suggestion.text}
              id={`way-${index}`}
              role="option"
              aria-selected={index === selected}
              onClick={() => accept(suggestion)}
            >
              <code>{suggestion.text}</code>
              <span class="second cut">{suggestion.hint}</span>
            </div>
          ))}
        </div>
      )}
    </div>
  );
}
