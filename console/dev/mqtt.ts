// Simulated MQTT clients.

import type { MqttClientList } from "../src/api-types";

export function listMqttClients(prefix: string): MqttClientList {
  const client = { user: "home", since: Date.now() / 1000 - 600, subscriptions: 3, dropped: 0 };
  const online = { connected: true, address: "192.0.2.7:50112", version: "5", transport: "tls" };
  const offline = { connected: false, address: "192.0.2.8:41870", version: "", transport: "" };
  const clients = [
    { ...client, ...online, id: "<b>lamp</b>", queued: 0 },
    { ...client, ...offline, id: "thermostat", queued: 12 },
  ].filter((item) => item.id.startsWith(prefix));
  return { running: true, total: clients.length, clients };
}
