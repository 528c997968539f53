// Keyboard handling: global shortcuts and arrow-key focus navigation.

import { useLayoutEffect, useRef } from "preact/hooks";

/** Whether the event targets an editable field. */
export function isTyping({ target }: Event): boolean {
  return (
    target instanceof HTMLElement
    && (target.matches("input:not([type=range], [type=checkbox], [type=radio]), textarea, select")
      || target.isContentEditable)
  );
}

/** Calls the function when the key is pressed outside of fields and dialogs. */
export function useKey(key: string, handler: (event: KeyboardEvent) => void): void {
  const latest = useRef(handler);
  latest.current = handler;
  // A layout effect, so that shortcuts work from the first paint.
  useLayoutEffect(() => {
    const handleKeyDown = (event: KeyboardEvent): void => {
      if (
        event.key !== key
        || event.defaultPrevented
        || event.ctrlKey
        || event.metaKey
        || event.altKey
      )
        return;
      if (isTyping(event) || document.querySelector("dialog[open], [popover]:popover-open")) return;
      latest.current(event);
    };
    addEventListener("keydown", handleKeyDown);
    return () => removeEventListener("keydown", handleKeyDown);
  }, [key]);
}

type Direction = readonly [x: number, y: number];
const DIRECTIONS: Readonly<Record<string, Direction>> = {
  ArrowLeft: [-1, 0],
  ArrowRight: [1, 0],
  ArrowUp: [0, -1],
  ArrowDown: [0, 1],
};

/**
 * Moves the focus to the nearest element in the direction of an arrow key. Use it as `onKeyDown` of
 * their container.
 */
export function moveFocus(event: KeyboardEvent, selector: string): void {
  const direction = DIRECTIONS[event.key];
  const from = event.target;
  const container = event.currentTarget;
  if (
    !direction
    || !(from instanceof HTMLElement)
    || !from.matches(selector)
    || !(container instanceof HTMLElement)
  )
    return;
  const next = nearest(
    from.getBoundingClientRect(),
    direction,
    [...container.querySelectorAll<HTMLElement>(selector)].filter((element) => element !== from),
  );
  if (!next) return;
  event.preventDefault();
  next.focus();
}

/** Weights cross-axis distance, so that focus follows rows and columns. */
const CROSS_AXIS_WEIGHT = 3;

function nearest(
  from: DOMRect,
  [x, y]: Direction,
  others: readonly HTMLElement[],
): HTMLElement | undefined {
  let best: HTMLElement | undefined;
  let bestDistance = Infinity;
  for (const other of others) {
    const to = other.getBoundingClientRect();
    const along =
      x > 0
        ? to.left - from.right
        : x < 0
          ? from.left - to.right
          : y > 0
            ? to.top - from.bottom
            : from.top - to.bottom;
    // Neighbours may overlap by their borders.
    if (along < -4) continue;
    const across = x
      ? gap(from.top, from.bottom, to.top, to.bottom)
      : gap(from.left, from.right, to.left, to.right);
    const middle = x
      ? Math.abs(from.top + from.bottom - to.top - to.bottom)
      : Math.abs(from.left + from.right - to.left - to.right);
    const distance = Math.max(0, along) + CROSS_AXIS_WEIGHT * across + middle / 100;
    if (distance < bestDistance) [best, bestDistance] = [other, distance];
  }
  return best;
}

/** The space between two ranges; 0 if they overlap. */
function gap(a: number, b: number, c: number, d: number): number {
  return Math.max(0, c - b, a - d);
}
