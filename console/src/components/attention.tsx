// What needs a person: each fault beside its remedy.

import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { Concern } from "../fleet/words";
import { now } from "../now";
import { plain } from "../text";
import { fullTime, several, span } from "../units";
import { CopyButton } from "./command";
import { StateMark } from "./mark";
import { Says } from "./says";
import "./attention.css";

export function Attention({
  concerns,
  max = 5,
}: {
  concerns: readonly Concern[];
  max?: number;
}): VNode | null {
  const [isWhole, setWhole] = useState(false);
  if (!concerns.length) return null;
  const shown = isWhole ? concerns : concerns.slice(0, max);
  return (
    <section class="panel attention" aria-label="Needs attention">
      <ul>
        {shown.map((concern) => (
          <Item key={JSON.stringify(concern.title)} concern={concern} />
        ))}
      </ul>
      {shown.length < concerns.length && (
        <button type="button" class="more" onClick={() => setWhole(true)}>
          Show all {several(concerns.length, "concern")}
        </button>
      )}
    </section>
  );
}

function Item({ concern }: { concern: Concern }): VNode {
  const { kind, title, remedy, command, since, more } = concern;
  return (
    <li>
      <StateMark kind={kind} size={16} />
      <div class="grow">
        <strong>
          <Says text={title} />
        </strong>
        {remedy && (
          <p>
            <Says text={remedy} />
          </p>
        )}
      </div>
      {since && (
        <time class="second" dateTime={since.toISOString()} title={fullTime(since)}>
          {span((now.value.getTime() - since.getTime()) / 1000)}
        </time>
      )}
      {command !== undefined ? (
        <CopyButton text={command} />
      ) : (
        more && (
          <a class="button" href={more.href}>
            {more.says}
            <span class="unseen">: {plain(title)}</span>
          </a>
        )
      )}
    </li>
  );
}
