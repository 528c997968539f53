// Simulated MQTT clients.

import type { MqttClientList } from "../src/api-types";

export function listMqttClients(prefix: string): MqttClientList {
  const client = {
    user: "home",
    version: "5",
    transport: "tls",
    since: Date.now() / 1000 - 600,
    subscriptions: 3,
    dropped: 0,
  };
  const clients = [
    { ...client, id: "<b>lamp</b>", address: "192.0.2.7:50112", connected: true, queued: 0 },
    { ...client, id: "thermostat", address: "192.0.2.8:41870", connected: false, queued: 12 },
  ].filter((item) => item.id.startsWith(prefix));
  return { running: true, total: clients.length, clients };
}
