// A card with a title.

import type { ComponentChildren, VNode } from "preact";
import "./panel.css";

interface Props {
  /** The title, which may contain breadcrumbs. */
  title?: ComponentChildren;
  actions?: ComponentChildren;
  class?: string;
  id?: string;
  children: ComponentChildren;
}

export function Panel({ title, actions, class: name = "", id, children }: Props): VNode {
  return (
    <section class={`panel ${name}`} {...(id !== undefined && { id })}>
      {title !== undefined && (
        <header>
          <h2 class="grow">{title}</h2>
          {actions}
        </header>
      )}
      {children}
    </section>
  );
}
