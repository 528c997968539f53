// The fleet's MQTT brokers, and the clients that have a session at this agent.

import type { VNode } from "preact";
import type { MqttClient } from "../api-types";
import { api } from "../api";
import { EmptyState } from "../components/empty-state";
import { Filter } from "../components/filter";
import { Table, type Column } from "../components/table";
import { useQuery } from "../data";
import { asText } from "../fleet/model";
import { asNumber } from "../values";
import { displayName } from "../fleet/names";
import { machineUrl, setParameters, type Route } from "../router";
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
    cell: (client) => [client.version, client.transport].filter(Boolean).join(", "),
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
  { ...countColumn("subscriptions", "Subscriptions"), width: "100px" },
  countColumn("queued", "Queued"),
  countColumn("dropped", "Dropped"),
];

interface Broker {
  name: string;
  zone: string;
  clients: number;
  queued: number;
  retained: number;
}

const BROKERS_SQL = `SELECT id, zone, mqtt_clients, mqtt_queued, mqtt_retained FROM hosts WHERE mqtt_clients IS NOT NULL ORDER BY zone, id LIMIT ${ROWS_MAX}`;
const BROKER_COLUMNS: readonly Column<Broker>[] = [
  {
    name: "name",
    title: "Broker",
    narrow: "first",
    cell: (broker) => (
      <>
        <span class="noun">Broker </span>
        <a href={machineUrl(broker)}>{displayName(broker)}</a>
      </>
    ),
  },
  {
    name: "zone",
    title: "Region",
    narrow: "below",
    cell: (broker) => (
      <>
        <span class="noun">Region </span>
        {broker.zone}
      </>
    ),
  },
  {
    name: "clients",
    title: "Connected clients",
    isNumber: true,
    narrow: "end",
    cell: ({ clients }) => (
      <>
        {formatCount(clients)}
        <span class="noun"> {clients === 1 ? "client" : "clients"}</span>
      </>
    ),
  },
  {
    name: "queued",
    title: "Queued messages",
    isNumber: true,
    narrow: "below-end",
    cell: ({ queued }) => (
      <>
        {formatCount(queued)}
        <span class="noun"> queued</span>
      </>
    ),
  },
];

function Brokers(): VNode | null {
  const { value } = useQuery((signal) => api.hosts(BROKERS_SQL, {}, signal), [], {
    intervalMs: 10_000,
  });
  if (!value?.rows.length) return null;
  const brokers = value.rows.map((row): Broker => ({
    name: asText(row.id) ?? "",
    zone: asText(row.zone) ?? "",
    clients: asNumber(row.mqtt_clients) ?? 0,
    queued: asNumber(row.mqtt_queued) ?? 0,
    retained: asNumber(row.mqtt_retained) ?? 0,
  }));
  const queued = brokers.reduce((sum, broker) => sum + broker.queued, 0);
  // Every broker holds all of them.
  const retained = Math.max(...brokers.map((broker) => broker.retained));
  const clients = brokers.reduce((sum, broker) => sum + broker.clients, 0);
  return (
    <>
      <Table
        label="MQTT brokers"
        columns={BROKER_COLUMNS}
        rows={brokers}
        keyOf={machineUrl}
        empty={<></>}
      />
      <p class="second">
        {pluralise(clients, "client")} at {pluralise(brokers.length, "broker")} in the fleet, with{" "}
        {pluralise(queued, "queued message")} and {pluralise(retained, "retained message")}.
        {!value.whole && " Some regions did not answer."}
      </p>
    </>
  );
}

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
      <Brokers />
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
                message={
                  prefix
                    ? "No client matches. Only this agent's sessions were searched."
                    : "No client is connected."
                }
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
