// The MQTT clients that have a session at this agent.

import type { VNode } from "preact";
import type { MqttClient } from "../api-types";
import { api } from "../api";
import { EmptyState } from "../components/empty-state";
import { Filter } from "../components/filter";
import { Table, type Column } from "../components/table";
import { useQuery } from "../data";
import { setParameters, type Route } from "../router";
import { formatCount, formatDateTime, pluralise, formatDuration } from "../units";
import type { Page } from "./page";
import "./mqtt.css";

const ROWS_MAX = 500;

const keyOf = (client: MqttClient): string => JSON.stringify([client.user, client.id]);
const countColumn = (
  name: "subscriptions" | "queued" | "dropped",
  title: string,
): Column<MqttClient> => ({
  name,
  title,
  isNumber: true,
  width: "80px",
  cell: (client) => formatCount(client[name]),
});
const COLUMNS: readonly Column<MqttClient>[] = [
  { name: "id", title: "Client", width: "2fr", narrow: "first", cell: (client) => client.id },
  { name: "user", title: "User", narrow: "below-end", cell: (client) => client.user ?? "" },
  {
    name: "address",
    title: "Address",
    width: "1.5fr",
    narrow: "below",
    cell: (client) => client.address ?? "",
  },
  {
    name: "protocol",
    title: "Protocol",
    cell: (client) => `${client.version}, ${client.transport}`,
  },
  {
    name: "state",
    title: "State",
    width: "1.5fr",
    narrow: "end",
    cell: ({ connected, since }) => (
      <span title={formatDateTime(new Date(since * 1000))}>
        {connected ? "Online" : "Offline"} for{" "}
        {formatDuration(Math.max(0, Date.now() / 1000 - since))}
      </span>
    ),
  },
  countColumn("subscriptions", "Filters"),
  countColumn("queued", "Queued"),
  countColumn("dropped", "Dropped"),
];

function View({ route }: { route: Route }): VNode {
  const { q: prefix = "" } = route.parameters;
  const { value, error } = useQuery(
    (signal) => api.mqttClients({ prefix, limit: ROWS_MAX }, signal),
    [prefix],
    { intervalMs: 5000 },
  );
  return (
    <>
      <h1 class="unseen">MQTT</h1>
      <Filter
        value={prefix}
        placeholder="Client id prefix"
        onChange={(q) => setParameters({ q })}
      />
      {error ? (
        <EmptyState kind="failed" message={error.message} />
      ) : !value ? (
        <EmptyState kind="loading" message="Clients are loading" />
      ) : !value.running ? (
        <EmptyState
          kind="none"
          message="This agent does not serve MQTT. To try it on this machine:"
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
              <EmptyState
                kind="none"
                message={prefix ? "No client matches." : "No client is connected."}
              />
            }
          />
          <p class="second">
            {formatCount(value.clients.length)} of {pluralise(value.total, "client")} with a session
            at this agent.
          </p>
        </>
      )}
    </>
  );
}

export const mqtt: Page = { title: () => "MQTT", View };
