// One topic: its rate, its messages as they come, and a form to publish.

import { agentName } from "../../fleet/names";
import { exactTime } from "../../formats";
import { useSignal } from "@preact/signals";
import type { VNode } from "preact";
import { Chart } from "../../components/chart";
import { CopyButton } from "../../components/command";
import { Empty } from "../../components/empty";
import type { Samples } from "../../components/sparkline";
import { useData } from "../../data";
import { agent } from "../../fleet/sources";
import { change } from "../../router";
import { clock } from "../../units";
import { Live } from "./live";
import { Publish } from "./publish";
import { spanOf } from "./rates";

interface Props {
  name: string;
  /** Whether the name is only the hash of one that the agent does not know. */
  isHash: boolean;
  /** Messages per second at the agent. */
  past: Samples | undefined;
  where: string;
  onClose: () => void;
}

/** Whether it is a pattern, such as `grid/+/frequency` or `alarms/#`. */
const isPattern = (name: string): boolean => name.split("/").some((it) => it === "+" || it === "#");
export function OneTopic({ name, isHash, past, where, onClose }: Props): VNode {
  return (
    <section class="panel one" aria-label={name}>
      <header>
        <h2 class="grow">{name}</h2>
        <CopyButton text={location.href} says="Copy link" />
        <button type="button" class="button" aria-label="Close" onClick={onClose}>
          ✕
        </button>
      </header>
      {past && <Rate past={past} />}
      {isHash ? (
        <Empty
          kind="none"
          says="The agent knows only the hash of this topic's name. Once a program on its machine subscribes to the topic, the name stands here:"
          command="spinglass recv NAME"
        />
      ) : (
        <>
          <Live
            topic={name}
            isPattern={isPattern(name)}
            where={where}
            onWhere={(typed) => change({ where: typed })}
          />
          <section aria-label="Publish">
            <h3>Publish</h3>
            <Publish topic={isPattern(name) ? undefined : name} />
          </section>
        </>
      )}
    </section>
  );
}

/** Charts of shorter spans show seconds. */
const SHORT_S = 120;

function Rate({ past }: { past: Samples }): VNode {
  const { value: told } = useData(agent);
  const cursor = useSignal<Date | undefined>(undefined);
  const { known, shown } = spanOf(past);
  const { ends } = past;
  const before = (seconds: number): Date => new Date(ends.getTime() - 1000 * seconds);
  return (
    <Chart
      title={`Messages at ${agentName(told) ?? "this agent"} since ${clock(before(known))}`}
      lines={[{ name: "messages", samples: past }]}
      unit="per second"
      from={before(shown)}
      to={ends}
      height={96}
      cursor={cursor}
      {...(shown <= SHORT_S && { timeSays: (at) => exactTime().format(at) })}
    />
  );
}
