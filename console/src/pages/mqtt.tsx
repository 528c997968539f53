// The MQTT clients that have a session at this agent.

import type { VNode } from "preact";
import type { MqttClient } from "../answers";
import { api } from "../api";
import { Empty } from "../components/empty";
import { Filter } from "../components/filter";
import { Table, type Column } from "../components/table";
import { useAnswer } from "../data";
import { change, type Route } from "../router";
import { count, fullTime, several, span } from "../units";
import type { Page } from "./page";
import "./mqtt.css";

const ROWS_MAX = 500;

const keyOf = (it: MqttClient): string => JSON.stringify([it.user, it.id]);
const counted = (
  name: "subscriptions" | "queued" | "dropped",
  title: string,
): Column<MqttClient> => ({
  name,
  title,
  isNumber: true,
  width: "80px",
  cell: (it) => count(it[name]),
});
const COLUMNS: readonly Column<MqttClient>[] = [
  { name: "id", title: "Client", width: "2fr", narrow: "first", cell: (it) => it.id },
  { name: "user", title: "User", narrow: "below-end", cell: (it) => it.user ?? "" },
  {
    name: "address",
    title: "Address",
    width: "1.5fr",
    narrow: "below",
    cell: (it) => it.address ?? "",
  },
  { name: "protocol", title: "Protocol", cell: (it) => `${it.version}, ${it.transport}` },
  {
    name: "state",
    title: "State",
    width: "1.5fr",
    narrow: "end",
    cell: ({ connected, since }) => (
      <span title={fullTime(new Date(since * 1000))}>
        {connected ? "Online" : "Offline"} for {span(Math.max(0, Date.now() / 1000 - since))}
      </span>
    ),
  },
  counted("subscriptions", "Filters"),
  counted("queued", "Queued"),
  counted("dropped", "Dropped"),
];

function View({ route }: { route: Route }): VNode {
  const { q: prefix = "" } = route.parameters;
  const { value, error } = useAnswer(
    (stop) => api.mqttClients({ prefix, limit: ROWS_MAX }, stop),
    [prefix],
    { everyMs: 5000 },
  );
  return (
    <>
      <h1 class="unseen">MQTT</h1>
      <Filter value={prefix} placeholder="Client id prefix" onChange={(q) => change({ q })} />
      {error ? (
        <Empty kind="failed" says={error.message} />
      ) : !value ? (
        <Empty kind="loading" says="Clients are loading" />
      ) : !value.running ? (
        <Empty
          kind="none"
          says="This agent does not serve MQTT. To try it on this machine:"
          command="spinglass agent --mqtt 127.0.0.1:1883 --mqtt-anonymous"
        />
      ) : (
        <>
          <Table
            label="MQTT clients"
            columns={COLUMNS}
            rows={value.clients}
            keyOf={keyOf}
            empty={
              <Empty kind="none" says={prefix ? "No client matches." : "No client is connected."} />
            }
          />
          <p class="second">
            {count(value.clients.length)} of {several(value.total, "client")} with a session at this
            agent.
          </p>
        </>
      )}
    </>
  );
}

export const mqtt: Page = { title: () => "MQTT", View };
