// Navigation items.

import type { VNode } from "preact";
import type { PageName } from "../router";

interface NavItem {
  name: PageName;
  label: string;
  /** The key that opens it after `g`. */
  key: string;
  /** For the tab bar on phones. Items without an icon go under "More". */
  icon?: VNode;
}

const icon = (path: string): VNode => (
  <svg class="icon" width="22" height="22" viewBox="0 0 22 22" aria-hidden="true">
    <path d={path} />
  </svg>
);

export const MORE_ICON = icon("M4.5 11h1M10.5 11h1M16.5 11h1");
export const NAV_ITEMS: readonly NavItem[] = [
  {
    name: "overview",
    label: "Overview",
    key: "o",
    icon: icon("M3 3h7v10H3zM13 3h6v5h-6zM13 11h6v8h-6zM3 16h7v3H3z"),
  },
  {
    name: "machines",
    label: "Machines",
    key: "m",
    icon: icon("M3 4h16v5H3zM3 13h16v5H3zM6 6.5h.1M6 15.5h.1"),
  },
  { name: "topics", label: "Topics", key: "t", icon: icon("M3 5h16v10H10l-4 4v-4H3z") },
  { name: "sql", label: "SQL", key: "s", icon: icon("m5 7 4 4-4 4M11 16h7") },
  { name: "services", label: "Services", key: "v" },
  { name: "store", label: "Store", key: "k" },
  { name: "items", label: "Items", key: "i" },
  { name: "mqtt", label: "MQTT", key: "q" },
  { name: "bans", label: "Bans", key: "b" },
  { name: "summaries", label: "Summaries", key: "u" },
  { name: "health", label: "Health", key: "h" },
];
export const EXPERIMENT_ITEM: NavItem = { name: "experiment", label: "Experiment", key: "e" };
