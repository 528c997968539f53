// The page of `spinglass adhoc demo --page`: a film of two simulated networks, in one file.

import "../styles/tokens.css";
import "../styles/base.css";
import { render, type VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Figure } from "../components/figure";
import { StateMark } from "../components/mark";
import { Panel } from "../components/panel";
import "./main.css";

/** One second. Node 0 sends, and the next ones are the members. */
interface Picture {
  places: [number, number][];
  sent: number;
  /** The messages of each member, without and with gossip. */
  received: [number[], number[]];
}

interface Film {
  side: number;
  range: number;
  speed: number;
  pictures: Picture[];
}

interface Shown {
  film: Film;
  picture: Picture;
  received: number[];
}

const SHOWN_MS = 125;
const SIZE = 500;

function Node({ missing }: { missing: number | undefined }): VNode {
  if (missing === undefined) return <circle r="3.5" />;
  return (
    <g transform="translate(-8 -8)">
      <StateMark kind={missing > 0 ? "doubtful" : "well"} size={16} />
      {missing > 0 && (
        <text x="8" y="-3">
          −{missing}
        </text>
      )}
    </g>
  );
}

function Field({ film, picture: { places, sent }, received }: Shown): VNode {
  const at = (x: number, y: number): string =>
    `${(x * SIZE) / film.side} ${(y * SIZE) / film.side}`;
  const links = places.flatMap(([x, y], node) =>
    places
      .slice(0, node)
      .filter(([a, b]) => Math.hypot(x - a, y - b) <= film.range)
      .map(([a, b]) => `M${at(x, y)}L${at(a, b)}`),
  );
  const missing = received.map((got) => sent - got);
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
          <g key={node} transform={`translate(${at(x, y)})`}>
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

function Network({ title, ...shown }: Shown & { title: string }): VNode {
  const {
    picture: { sent },
    received,
  } = shown;
  const missing = received.reduce((sum, got) => sum + sent - got, 0);
  return (
    <Panel title={title}>
      <div class="inside">
        <dl>
          <Figure
            title="Missing messages"
            value={String(missing)}
            of={`of ${sent * received.length}`}
          />
          <Figure
            title="Worst member has"
            value={String(Math.min(...received))}
            of={`of ${sent}`}
          />
        </dl>
        <Field {...shown} />
      </div>
    </Panel>
  );
}

function Player({ film }: { film: Film }): VNode | null {
  const last = film.pictures.length - 1;
  const [second, setSecond] = useState(0);
  const [wanted, setWanted] = useState(!matchMedia("(prefers-reduced-motion)").matches);
  const plays = wanted && second < last;
  useEffect(() => {
    const timer = setTimeout(() => {
      if (plays) setSecond(second + 1);
    }, SHOWN_MS);
    return () => {
      clearTimeout(timer);
    };
  }, [plays, second]);
  const picture = film.pictures[second];
  if (!picture) return null;
  return (
    <main class="page-adhoc">
      <h1>An ad hoc network, simulated twice</h1>
      <p>
        {picture.places.length} nodes move at up to {film.speed} m/s, and hear each other within{" "}
        {film.range} m. <StateMark kind="well" /> A member has all messages.{" "}
        <StateMark kind="doubtful" /> A member lacks some. Dots only pass messages on.
      </p>
      <div class="controls">
        <button
          class="button"
          onClick={() => {
            setWanted(!plays);
            setSecond(second % last);
          }}
        >
          {plays ? "Pause" : "Play"}
        </button>
        <input
          type="range"
          aria-label="Time"
          max={last}
          value={second}
          onInput={({ currentTarget }) => {
            setWanted(false);
            setSecond(currentTarget.valueAsNumber);
          }}
        />
        <span>{second + 1} s</span>
      </div>
      <div class="both">
        <Network
          title="Without gossip"
          film={film}
          picture={picture}
          received={picture.received[0]}
        />
        <Network title="With gossip" film={film} picture={picture} received={picture.received[1]} />
      </div>
    </main>
  );
}

const recorded = document.getElementById("film")?.textContent;
if (recorded !== undefined) render(<Player film={JSON.parse(recorded) as Film} />, document.body);
