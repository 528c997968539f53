// The page of the example `power_grid --phasors`: the network, its frequency, each role's bytes.

import { Demo, usePolling, WAITING } from "./demo";
import { signal } from "@preact/signals";
import { render, type VNode } from "preact";
import { Chart, type Line } from "../src/components/chart";
import { Stat } from "../src/components/stat";
import { StatusIcon } from "../src/components/status-icon";
import { Panel } from "../src/components/panel";
import { start } from "../src/theme";
import { formatBytes, formatCount, formatPercent } from "../src/units";

interface Role {
  name: string;
  share: number;
  frames: number;
  alarms: number;
  output: string | null;
  /** One value for each second of the run. */
  hz: (number | null)[];
  bytes: number[];
}

interface State {
  buses: [load: number, generation: number, x: number, y: number][];
  branches: [from: number, to: number, reactance: number][];
  /** Radians by bus, all at the same instant. */
  angles: Record<number, number> | null;
  seconds: number;
  tripped: number | null;
  isStorm: boolean;
  limit: number;
  roles: Role[];
  checks: { passed: boolean; text: string }[];
}

const TONES = ["accent", "up", "doubt"] as const;
const cursor = signal<Date | undefined>(undefined);

function Network({ buses, branches, angles, tripped }: State): VNode {
  return (
    <svg class="drawing" viewBox="-20 -20 640 440" role="img" aria-label="The 39-bus system">
      {branches.map(([from, to, reactance]) => {
        const [a, b] = [buses[from - 1], buses[to - 1]];
        const flow = Math.abs(Math.sin((angles?.[from] ?? 0) - (angles?.[to] ?? 0))) / reactance;
        return (
          <line
            key={`${from}-${to}`}
            x1={a?.[2]}
            y1={a?.[3]}
            x2={b?.[2]}
            y2={b?.[3]}
            stroke-width={0.5 + flow}
          >
            <title>{formatCount(100 * flow)} MW</title>
          </line>
        );
      })}
      {buses.map(([, generation, x, y], index) => (
        <g key={index} transform={`translate(${x} ${y})`}>
          <rect
            class={index + 1 === tripped ? "bus tripped" : "bus"}
            x="-10"
            y="-10"
            width="20"
            height="20"
            rx={generation > 0 ? 2 : 10}
          />
          <text>{index + 1}</text>
        </g>
      ))}
    </svg>
  );
}

function Charts({ roles, seconds, limit }: State): VNode {
  const line = (name: string, values: (number | null)[], tone: Line["tone"]): Line => ({
    name,
    tone,
    samples: { values, every: 1, ends: new Date(values.length * 1000) },
  });
  const drop = (hz: number | null): number | null =>
    hz && Math.max(0, Math.round(1000 * (60 - hz)));
  const drops = roles.map((role, index) => line(role.name, role.hz.map(drop), TONES[index]));
  const traffic = roles.map((role, index) => line(role.name, role.bytes, TONES[index]));
  const cap = {
    ...line("relay's limit", Array<number>(seconds).fill(limit), "soft"),
    isDashed: true,
  };
  const axis = {
    from: new Date(0),
    to: new Date(seconds * 1000),
    formatTime: (time: Date) => `${Math.round(time.getTime() / 1000)} s`,
    height: 180,
    cursor,
  };
  return (
    <div class="inside">
      <Chart
        title="Frequency drop, mHz below 60 Hz"
        unit="number"
        max={700}
        lines={drops}
        {...axis}
      />
      <Chart title="Traffic" unit="bytes/s" lines={[...traffic, cap]} {...axis} />
    </div>
  );
}

function RolePanel(role: Role): VNode {
  return (
    <Panel
      title={`${role.name}: ${formatPercent(role.share)}`}
      actions={role.output && <span class="second">C37.118 at {role.output}</span>}
    >
      <div class="inside">
        <dl>
          <Stat title="Frequency" value={role.hz.at(-1)?.toFixed(3) ?? "–"} caption="Hz" />
          <Stat title="Frames" value={formatCount(role.frames)} caption="" />
          <Stat title="Alarms" value={formatCount(role.alarms)} caption="" />
          <Stat
            title="Received"
            value={formatBytes(role.bytes.reduce((a, b) => a + b, 0))}
            caption=""
          />
        </dl>
      </div>
    </Panel>
  );
}

function Grid(): VNode {
  const state = usePolling("state") as State | undefined;
  if (!state) return WAITING;
  const { tripped, isStorm, checks } = state;
  const headline = tripped ? `The generator at bus ${tripped} has tripped` : "The grid is steady";
  return (
    <Demo
      headline={isStorm ? "A storm floods the network with fault records" : headline}
      isHealthy={!tripped}
    >
      <p class="soft">
        39 simulated sensors send 30 frames a second, and 5 % of all datagrams are lost. A generator
        trips, a storm passes, and the replay starts again.
      </p>
      <div class="columns">
        <Panel title="The IEEE 39-bus system">
          <div class="inside">
            <Network {...state} />
            <p class="second">
              Squares are generators. Wider lines carry more power, by the received phase angles.
              Network: G. Bills et al. (1970), by way of PYPOWER and pandapower.
            </p>
          </div>
        </Panel>
        <Panel title="As each role receives it">
          <Charts {...state} />
        </Panel>
      </div>
      <div class="columns">
        {state.roles.map((role) => (
          <RolePanel key={role.name} {...role} />
        ))}
      </div>
      <Panel title="Checks of the last run">
        <ul class="inside">
          {checks.length === 0 && <li class="soft">They appear when the first run ends.</li>}
          {checks.map(({ passed, text }) => (
            <li key={text}>
              <StatusIcon kind={passed ? "well" : "down"} label={passed ? "passed" : "failed"} />{" "}
              {text}
            </li>
          ))}
        </ul>
      </Panel>
    </Demo>
  );
}

start();
render(<Grid />, document.body);
