// The page of `spinglass adhoc demo --page`: a single-file replay of two simulated networks.

import "../styles/tokens.css";
import "../styles/base.css";
import { render, type VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Stat } from "../components/stat";
import { StatusIcon } from "../components/status-icon";
import { Panel } from "../components/panel";
import "./main.css";

/** One second of the recording. Node 0 is the sender, followed by the members. */
interface Frame {
  places: [number, number][];
  sent: number;
  /** The messages of each member, without and with gossip. */
  received: [number[], number[]];
}

interface Recording {
  side: number;
  range: number;
  speed: number;
  pictures: Frame[];
}

interface FrameProps {
  recording: Recording;
  frame: Frame;
  received: number[];
}

const FRAME_MS = 125;
const SIZE = 500;

function Node({ missing }: { missing: number | undefined }): VNode {
  if (missing === undefined) return <circle r="3.5" />;
  return (
    <g transform="translate(-8 -8)">
      <StatusIcon kind={missing > 0 ? "doubtful" : "well"} size={16} />
      {missing > 0 && (
        <text x="8" y="-3">
          −{missing}
        </text>
      )}
    </g>
  );
}

function Topology({ recording, frame: { places, sent }, received }: FrameProps): VNode {
  const toPoint = (x: number, y: number): string =>
    `${(x * SIZE) / recording.side} ${(y * SIZE) / recording.side}`;
  const links = places.flatMap(([x, y], node) =>
    places
      .slice(0, node)
      .filter(([a, b]) => Math.hypot(x - a, y - b) <= recording.range)
      .map(([a, b]) => `M${toPoint(x, y)}L${toPoint(a, b)}`),
  );
  const missing = received.map((count) => sent - count);
  return (
    <svg
      class="air"
      viewBox={`-25 -25 ${SIZE + 50} ${SIZE + 40}`}
      role="img"
      aria-label="The nodes and their links"
    >
      <path class="links" d={links.join("")} />
      {places
        .map(([x, y], node) => (
          <g key={node} transform={`translate(${toPoint(x, y)})`}>
            {node === 0 ? (
              <>
                <circle class="sender" r="8" />
                <text y="-12">sender</text>
              </>
            ) : (
              <Node missing={missing[node - 1]} />
            )}
          </g>
        ))
        .reverse()}
    </svg>
  );
}

function Network({ title, ...props }: FrameProps & { title: string }): VNode {
  const {
    frame: { sent },
    received,
  } = props;
  const missing = received.reduce((sum, count) => sum + sent - count, 0);
  return (
    <Panel title={title}>
      <div class="inside">
        <dl>
          <Stat
            title="Missing messages"
            value={String(missing)}
            caption={`of ${sent * received.length}`}
          />
          <Stat
            title="Worst member has"
            value={String(Math.min(...received))}
            caption={`of ${sent}`}
          />
        </dl>
        <Topology {...props} />
      </div>
    </Panel>
  );
}

function Player({ recording }: { recording: Recording }): VNode | null {
  const last = recording.pictures.length - 1;
  const [second, setSecond] = useState(0);
  const [shouldPlay, setShouldPlay] = useState(!matchMedia("(prefers-reduced-motion)").matches);
  const isPlaying = shouldPlay && second < last;
  useEffect(() => {
    const timer = setTimeout(() => {
      if (isPlaying) setSecond(second + 1);
    }, FRAME_MS);
    return () => {
      clearTimeout(timer);
    };
  }, [isPlaying, second]);
  const frame = recording.pictures[second];
  if (!frame) return null;
  return (
    <main class="page-adhoc">
      <h1>An ad hoc network, simulated twice</h1>
      <p>
        {frame.places.length} nodes move at up to {recording.speed} m/s, and hear each other within{" "}
        {recording.range} m. <StatusIcon kind="well" /> A member has all messages.{" "}
        <StatusIcon kind="doubtful" /> A member lacks some. Dots only pass messages on.
      </p>
      <div class="controls">
        <button
          class="button"
          onClick={() => {
            setShouldPlay(!isPlaying);
            setSecond(second % last);
          }}
        >
          {isPlaying ? "Pause" : "Play"}
        </button>
        <input
          type="range"
          aria-label="Time"
          max={last}
          value={second}
          onInput={({ currentTarget }) => {
            setShouldPlay(false);
            setSecond(currentTarget.valueAsNumber);
          }}
        />
        <span>{second + 1} s</span>
      </div>
      <div class="both">
        <Network
          title="Without gossip"
          recording={recording}
          frame={frame}
          received={frame.received[0]}
        />
        <Network
          title="With gossip"
          recording={recording}
          frame={frame}
          received={frame.received[1]}
        />
      </div>
    </main>
  );
}

const recorded = document.getElementById("film")?.textContent;
if (recorded !== undefined)
  render(<Player recording={JSON.parse(recorded) as Recording} />, document.body);
