// The table's column picker.

import type { VNode } from "preact";
import { useRef } from "preact/hooks";
import { attributeNames } from "../../fleet/sources";
import { attributeTitle } from "./attributes";
import { COLUMN_OPTIONS, isAttribute, formatColumns, type MachineColumn } from "./columns";

interface Props {
  columns: readonly MachineColumn[];
  /** Called with the new value of the `columns` URL parameter. */
  onChange: (parameter: string | undefined) => void;
}

export function ColumnPicker({ columns, onChange }: Props): VNode {
  const button = useRef<HTMLButtonElement>(null);
  const selected = columns.slice(1).map((column) => column.name);
  const others = new Set([...attributeNames.value, ...selected].filter(isAttribute));
  const toggle = (name: string, isOn: boolean): void => {
    const names = isOn ? [...selected, name] : selected.filter((entry) => entry !== name);
    // Default columns keep their order.
    const defaults = COLUMN_OPTIONS.map((entry) => entry.name).filter((entry) =>
      names.includes(entry),
    );
    onChange(formatColumns([...defaults, ...names.filter((entry) => !defaults.includes(entry))]));
  };
  const item = ({ name, title }: { name: string; title: string }): VNode => (
    <label key={name}>
      <input
        type="checkbox"
        checked={selected.includes(name)}
        onChange={(event) => toggle(name, event.currentTarget.checked)}
      />
      {title}
    </label>
  );
  return (
    <div class="columns">
      <button ref={button} type="button" class="button" popovertarget="columns">
        Columns
      </button>
      <div
        id="columns"
        popover="auto"
        class="menu"
        onBeforeToggle={({ currentTarget: { style } }) => {
          const { bottom, right } = button.current?.getBoundingClientRect() ?? new DOMRect();
          style.top = `${bottom + 4}px`;
          style.right = `${document.documentElement.clientWidth - right}px`;
        }}
      >
        <fieldset>
          <legend>Columns</legend>
          {COLUMN_OPTIONS.map(item)}
        </fieldset>
        {others.size > 0 && (
          <fieldset>
            <legend>Attributes</legend>
            {[...others].map((name) => item({ name, title: attributeTitle(name) }))}
          </fieldset>
        )}
      </div>
    </div>
  );
}
