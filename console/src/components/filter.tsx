// A filter-as-you-type input with an optional state selector.

import type { ComponentChildren, VNode } from "preact";
import type { Counts, State } from "../fleet/model";
import { formatCount } from "../units";
import { SegmentedControl } from "./segmented-control";
import { SEARCH_ICON } from "./icons";
import { StatusIcon } from "./status-icon";
import { useDebouncedInput } from "./debounce";
import "./filter.css";

interface Props {
  value: string;
  /** A hint about the accepted syntax. */
  placeholder: string;
  onChange: (value: string) => void;
  /** The validation error, if any. */
  error?: string | undefined;
  /** Counts for the state selector, which is hidden without them. */
  counts?: Counts;
  state?: State | undefined;
  onState?: (state: State | undefined) => void;
  /** Further controls at the end. */
  children?: ComponentChildren;
}

/** The delay between the last keystroke and applying the filter. */
const DEBOUNCE_MS = 150;
const STATE_NAMES = { up: "Up", doubtful: "Suspect", down: "Down" };

export function Filter(props: Props): VNode {
  const { value, placeholder, onChange, error, counts, state, onState, children } = props;
  const [input, setInput] = useDebouncedInput(value, onChange, DEBOUNCE_MS);
  const states: State[] = ["down", "doubtful", "up"];
  return (
    <div class="filter">
      <label class="field">
        {SEARCH_ICON}
        <input
          type="search"
          aria-label="Filter"
          placeholder={placeholder}
          value={input}
          spellcheck={false}
          autocomplete="off"
          aria-invalid={error !== undefined}
          aria-describedby="filter-error"
          onInput={(event) => setInput(event.currentTarget.value)}
        />
      </label>
      {counts && onState && (
        <SegmentedControl
          title="State"
          value={state ?? "all"}
          onChange={(selected) => onState(selected === "all" ? undefined : selected)}
          options={[
            {
              value: "all",
              label: `All ${formatCount(counts.up + counts.doubtful + counts.down)}`,
            },
            ...states.map((item) => ({
              value: item,
              label: `${STATE_NAMES[item]} ${formatCount(counts[item])}`,
              mark: <StatusIcon kind={item} size={12} />,
            })),
          ]}
        />
      )}
      {children}
      <p id="filter-error" role="status">
        {error}
      </p>
    </div>
  );
}
