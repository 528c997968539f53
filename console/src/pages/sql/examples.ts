// Example queries.

import { MACHINES } from "./bars";

/** URL parameters that control how a result is displayed. */
export type DisplayOptions = Readonly<Partial<Record<"as" | "by" | "of", string>>>;

export interface Example {
  label: string;
  sql: string;
  display?: DisplayOptions;
}

export const EXAMPLES: readonly Example[] = [
  {
    label: "The busiest machines",
    sql: "SELECT id, zone, load, cpus FROM hosts ORDER BY load / cpus DESC NULLS LAST LIMIT 100",
  },
  {
    label: "Load of each region",
    sql: "SELECT id, zone, load / cpus AS busy FROM hosts",
    display: { as: "chart", of: "busy", by: "zone" },
  },
  {
    label: "Versions of the agent",
    sql: "SELECT id, zone, agent FROM hosts",
    display: { as: "chart", of: MACHINES, by: "agent" },
  },
  {
    label: "Machines with little memory left",
    sql: "SELECT id, zone, memory, memory_used FROM hosts\nWHERE memory_used > 0.8 ORDER BY memory_used DESC",
  },
  {
    label: "Machines with unreachable peers",
    sql: "SELECT id, zone, unheard FROM hosts WHERE unheard IS NOT NULL",
  },
  {
    label: "Machines with the longest uptime",
    sql: "SELECT id, zone, kernel, booted FROM hosts\nWHERE booted IS NOT NULL ORDER BY booted LIMIT 20",
  },
  {
    label: "Unhealthy instances",
    sql: "SELECT service, agent, state, reason FROM instances WHERE NOT healthy",
  },
  { label: "Locks and their holders", sql: "SELECT name, holder_name, waiting FROM locks" },
];
