// A button with a list of queries.

import type { ComponentChildren, VNode } from "preact";
import { useRef } from "preact/hooks";
import { moveFocus } from "../../keyboard";

interface Props {
  id: string;
  title: string;
  children: ComponentChildren;
}

/** As in sql.css. */
const WIDTH = 520;
const MARGIN = 8;

export function Menu({ id, title, children }: Props): VNode {
  const button = useRef<HTMLButtonElement>(null);
  const list = useRef<HTMLDivElement>(null);
  /** Below the button, but within the window. */
  const positionMenu = (): void => {
    if (!button.current || !list.current) return;
    const { left, bottom } = button.current.getBoundingClientRect();
    const maxLeft = document.documentElement.clientWidth - WIDTH - MARGIN;
    list.current.style.left = `${Math.max(MARGIN, Math.min(left, maxLeft))}px`;
    list.current.style.top = `${bottom + 4}px`;
  };
  return (
    <>
      <button ref={button} type="button" class="button" popovertarget={id}>
        {title}
      </button>
      <div
        ref={list}
        id={id}
        popover="auto"
        class="queries"
        aria-label={title}
        role="group"
        onBeforeToggle={positionMenu}
        onKeyDown={(event) => moveFocus(event, "button")}
        onClick={(event) => {
          if (event.target instanceof Element && event.target.closest("button"))
            list.current?.hidePopover();
        }}
      >
        {children}
      </div>
    </>
  );
}
