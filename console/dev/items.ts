// Simulated items and bans. Conditions are not evaluated, and unknown topics stay incomplete.

import type { BanList, ItemList, ItemStatus } from "../src/api-types";

const TOPIC = "harbour/ships";
const SHIPS = ["<b>Alida</b>", "Borkum", "Castor"].map((name, index) => ({
  topic: TOPIC,
  key: String(244670316 + index),
  publisher: "station-1",
  publisher_id: "5f0c2a91",
  certified: null,
  age: 4 * index,
  expires_in: 600 - 4 * index,
  fields: { name, speed: 12.5 + 3 * index },
}));

export const ITEM_STATUS: ItemStatus = { items: SHIPS.length, bytes: 1200, followed: [TOPIC] };

export function listItems(topic: string): ItemList {
  const items = TOPIC.startsWith(topic.replace(/#$/, "")) ? SHIPS : [];
  return { complete: items.length > 0, total: items.length, items };
}

export function listBans(prefix: string): BanList {
  const ban = { rule: "ssh", until: Date.now() / 1000 + 3000, failures: 12, machines: 4 };
  const bans = [
    { ...ban, address: "192.0.2.7", enforced: true, manual: false },
    { ...ban, address: "2001:db8::/64", enforced: false, manual: true },
  ].filter((item) => item.address.startsWith(prefix));
  return { running: true, total: bans.length, bans };
}
