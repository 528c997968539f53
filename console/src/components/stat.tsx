// A key metric with a sparkline of the last hour.

import type { VNode } from "preact";
import { Sparkline, type Samples } from "./sparkline";
import "./stat.css";

interface Props {
  title: string;
  /** The number, with its unit if that is short. */
  value: string;
  /** What the number covers, such as "of all cores". */
  caption: string;
  history?: Samples | undefined;
}

const HOUR_S = 3600;

/** Must be rendered inside a `dl`. */
export function Stat({ title, value, caption, history }: Props): VNode {
  return (
    <div class="figure">
      <dt>{title}</dt>
      <dd>
        <b>{value}</b> {caption}
      </dd>
      {history && (
        <dd class="past">
          <Sparkline samples={history} span={HOUR_S} label={`${title} in the last hour`} />
        </dd>
      )}
    </div>
  );
}
