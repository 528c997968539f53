// The page of the example `harbour`: the vessels that each station knows.

import { Demo, usePolling, WAITING } from "./demo";
import { render, type VNode } from "preact";
import { useState } from "preact/hooks";
import { Stat } from "../src/components/stat";
import { Filter } from "../src/components/filter";
import { Panel } from "../src/components/panel";
import { formatCount } from "../src/units";

interface Vessel {
  mmsi: string;
  publisher: string;
  age: number;
  lat: number;
  lon: number;
  speed?: number;
  course?: number;
}

interface Station {
  name: string;
  isCut: boolean;
  dropped: number;
  differences: number;
  vessels: Vessel[];
}

type Area = Record<"south" | "north" | "west" | "east", number>;

interface State {
  area: Area;
  stations: Station[];
  error: string | null;
}

const SIZE = 360;
const STALE_S = 3;

function Arrow({ vessel, area }: { vessel: Vessel; area: Area }): VNode {
  const { mmsi, publisher, age, lat, lon, speed = "unknown", course = 0 } = vessel;
  const x = (SIZE * (lon - area.west)) / (area.east - area.west);
  const y = (SIZE * (area.north - lat)) / (area.north - area.south);
  return (
    <path
      d="M0-6 4 5 0 3-4 5Z"
      class={age < STALE_S ? "fresh" : "stale"}
      transform={`translate(${x} ${y}) rotate(${course})`}
    >
      <title>{`Vessel ${mmsi}: speed ${speed}, from ${publisher}, ${age} s old`}</title>
    </path>
  );
}

function StationPanel(props: { station: Station; strip: number; area: Area }): VNode {
  const { name, isCut, dropped, differences, vessels } = props.station;
  const toggle = (): void =>
    void fetch(`cut/${name}`, {
      method: "PUT",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(!isCut),
    });
  const button = (
    <button type="button" class={isCut ? "button main" : "button"} onClick={toggle}>
      {isCut ? "Reconnect" : "Cut off"} {name}
    </button>
  );
  return (
    <Panel title={`Station ${name}`} actions={button}>
      <div class="inside">
        <svg class="drawing" viewBox={`0 0 ${SIZE} ${SIZE}`} role="img" aria-label="Map of vessels">
          <rect class="strip" x={(props.strip * SIZE) / 3} width={SIZE / 3} height={SIZE} />
          {vessels.map((vessel) => (
            <Arrow key={`${vessel.publisher}/${vessel.mmsi}`} vessel={vessel} area={props.area} />
          ))}
        </svg>
        <dl>
          <Stat title="Matches" value={formatCount(vessels.length)} caption="" />
          <Stat
            title="Oldest"
            value={formatCount(Math.max(0, ...vessels.map((vessel) => vessel.age)))}
            caption="s"
          />
          <Stat title="Out of date" value={formatCount(differences)} caption="items" />
          <Stat title="Dropped" value={formatCount(dropped)} caption="datagrams" />
        </dl>
      </div>
    </Panel>
  );
}

function Harbour(): VNode {
  const [condition, setCondition] = useState("");
  const state = usePolling(`state?condition=${encodeURIComponent(condition)}`) as State | undefined;
  if (!state) return WAITING;
  const cut = state.stations.filter((station) => station.isCut).map((station) => station.name);
  const agree = state.stations.every((station) => station.differences === 0);
  const headline = agree ? "All stations agree" : "The stations are catching up";
  return (
    <Demo
      headline={cut.length > 0 ? `Cut off: ${cut.join(", ")}` : headline}
      isHealthy={agree && cut.length === 0}
    >
      <p class="soft">
        Each station publishes the vessels in its shaded strip, and shows all that it knows. Hollow
        arrows are at least {STALE_S} seconds old.
      </p>
      <Filter
        value={condition}
        onChange={setCondition}
        error={state.error ?? undefined}
        placeholder="A condition on speed, course, lat and lon, such as: speed > 15 AND lat > 53.1"
      />
      <div class="columns">
        {state.stations.map((station, strip) => (
          <StationPanel key={station.name} station={station} strip={strip} area={state.area} />
        ))}
      </div>
    </Demo>
  );
}

render(<Harbour />, document.body);
