// The topic detail panel: rate, live messages and a publish form.

import { agentName } from "../../fleet/names";
import { exactTimeFormat } from "../../formats";
import { useSignal } from "@preact/signals";
import type { VNode } from "preact";
import { Chart } from "../../components/chart";
import { CopyButton } from "../../components/command";
import { EmptyState } from "../../components/empty-state";
import type { Samples } from "../../components/sparkline";
import { useData } from "../../data";
import { agent } from "../../fleet/sources";
import { setParameters } from "../../router";
import { formatClock } from "../../units";
import { LiveMessages } from "./live";
import { Publish } from "./publish";
import { spanOf } from "./rates";

interface Props {
  name: string;
  /** Whether the name is only the hash of one that the agent does not know. */
  isHash: boolean;
  /** Messages per second at the agent. */
  history: Samples | undefined;
  where: string;
  onClose: () => void;
}

/** Whether it is a pattern, such as `grid/+/frequency` or `alarms/#`. */
const isPattern = (name: string): boolean =>
  name.split("/").some((item) => item === "+" || item === "#");
export function TopicDetail({ name, isHash, history, where, onClose }: Props): VNode {
  return (
    <section class="panel one" aria-label={name}>
      <header>
        <h2 class="grow">{name}</h2>
        <CopyButton text={location.href} label="Copy link" />
        <button type="button" class="button" aria-label="Close" onClick={onClose}>
          ✕
        </button>
      </header>
      {history && <Rate history={history} />}
      {isHash ? (
        <EmptyState
          kind="none"
          message="The agent knows only the hash of this topic's name. Once a program on its machine subscribes to the topic, the name appears here:"
          command="spinglass recv NAME"
        />
      ) : (
        <>
          <LiveMessages
            topic={name}
            isPattern={isPattern(name)}
            where={where}
            onWhere={(input) => setParameters({ where: input })}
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

function Rate({ history }: { history: Samples }): VNode {
  const { value: agentInfo } = useData(agent);
  const cursor = useSignal<Date | undefined>(undefined);
  const { covered, visible } = spanOf(history);
  const { ends } = history;
  const secondsBeforeEnd = (seconds: number): Date => new Date(ends.getTime() - 1000 * seconds);
  return (
    <Chart
      title={`Messages at ${agentName(agentInfo) ?? "this agent"} since ${formatClock(secondsBeforeEnd(covered))}`}
      lines={[{ name: "messages", samples: history }]}
      unit="per second"
      from={secondsBeforeEnd(visible)}
      to={ends}
      height={96}
      cursor={cursor}
      {...(visible <= SHORT_S && { formatTime: (at) => exactTimeFormat().format(at) })}
    />
  );
}
