// A single-choice segmented control. It becomes a select on phones.

import type { VNode } from "preact";
import "./segmented-control.css";

export interface Option<T extends string> {
  value: T;
  label: string;
  /** An icon before the label. */
  mark?: VNode;
}

interface Props<T extends string> {
  /** The control's name, such as "Colour". */
  title: string;
  options: readonly Option<T>[];
  value: T;
  onChange: (value: T) => void;
  /** Additional options, in a trailing dropdown. */
  others?: readonly Option<T>[];
}

export function SegmentedControl<T extends string>({
  title,
  options,
  value,
  onChange,
  others = [],
}: Props<T>): VNode {
  const handleChange = (event: { currentTarget: HTMLSelectElement }): void =>
    onChange(event.currentTarget.value as T);
  const renderOptions = (list: readonly Option<T>[], prefix = ""): VNode[] =>
    list.map((item) => (
      <option key={item.value} value={item.value}>
        {prefix}
        {item.label}
      </option>
    ));
  const isOther = others.some((option) => option.value === value);
  return (
    <>
      <div class="choice" role="group" aria-label={title}>
        {options.map((option) => (
          <button
            key={option.value}
            type="button"
            aria-pressed={option.value === value}
            onClick={() => onChange(option.value)}
          >
            {option.mark}
            {option.label}
          </button>
        ))}
        {others.length > 0 && (
          <select
            aria-label={`${title}: others`}
            class={isOther ? "chosen" : ""}
            onChange={handleChange}
            value={isOther ? value : ""}
          >
            <option value="" disabled>
              Other…
            </option>
            {renderOptions(others)}
          </select>
        )}
      </div>
      <select class="field choice-narrow" aria-label={title} value={value} onChange={handleChange}>
        {renderOptions(options, `${title}: `)}
        {renderOptions(others, `${title}: `)}
      </select>
    </>
  );
}
