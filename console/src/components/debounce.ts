// Debounced input state.

import { useEffect, useState } from "preact/hooks";

/**
 * Holds an input's text, and calls `onChange` after `delayMs` without typing. Also follows external
 * changes to `value`, such as from navigation.
 */
export function useDebouncedInput(
  value: string,
  onChange: (value: string) => void,
  delayMs: number,
): [input: string, setInput: (input: string) => void] {
  const [input, setInput] = useState(value);
  useEffect(() => setInput(value), [value]);
  useEffect(() => {
    if (input === value) return;
    const timer = setTimeout(() => onChange(input), delayMs);
    return () => clearTimeout(timer);
  }, [input]);
  return [input, setInput];
}
