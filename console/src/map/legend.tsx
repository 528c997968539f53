// Explains the map's colours.

import type { VNode } from "preact";
import type { Zone } from "../fleet/model";
import { colourScale } from "./colours";
import "./legend.css";

interface Props {
  zone: Zone;
  colourBy: string;
  /** Such as "Load". */
  title: string;
  /** What the squares are, and what a click does. */
  hint: string;
}

export function Legend({ zone, colourBy, title, hint }: Props): VNode {
  const { legend } = colourScale(colourBy, zone);
  return (
    <p class="legend">
      {Array.isArray(legend) ? (
        legend.map(({ colour, label }) => (
          <span key={label}>
            <i class={colour} />
            {label}
          </span>
        ))
      ) : (
        <span>
          {title}: {legend.from}
          <span class="steps">
            {["h0", "h1", "h2", "h3", "h4"].map((item) => (
              <i key={item} class={item} />
            ))}
          </span>
          {legend.to}
        </span>
      )}
      <span class="hint">{hint}</span>
    </p>
  );
}
