// Queries to begin with.

import { MACHINES } from "./bars";

/** Parameters of the address that tell how a result is shown. */
export type Form = Readonly<Partial<Record<"as" | "by" | "of", string>>>;

export interface Example {
  says: string;
  sql: string;
  form?: Form;
}

export const EXAMPLES: readonly Example[] = [
  {
    says: "The busiest machines",
    sql: "SELECT id, zone, load, cpus FROM hosts ORDER BY load / cpus DESC LIMIT 100",
  },
  {
    says: "Load of each region",
    sql: "SELECT id, zone, load / cpus AS busy FROM hosts",
    form: { as: "chart", of: "busy", by: "zone" },
  },
  {
    says: "Versions of the agent",
    sql: "SELECT id, zone, agent FROM hosts",
    form: { as: "chart", of: MACHINES, by: "agent" },
  },
  {
    says: "Machines with little memory left",
    sql: "SELECT id, zone, memory, memory_used FROM hosts\nWHERE memory_used > 0.8 ORDER BY memory_used DESC",
  },
  {
    says: "Machines that do not hear others",
    sql: "SELECT id, zone, unheard FROM hosts WHERE unheard IS NOT NULL",
  },
  {
    says: "Machines that run for the longest time",
    sql: "SELECT id, zone, kernel, booted FROM hosts\nWHERE booted IS NOT NULL ORDER BY booted LIMIT 20",
  },
  {
    says: "Instances that do not work",
    sql: "SELECT service, agent, state, reason FROM instances WHERE NOT healthy",
  },
  { says: "Locks and their holders", sql: "SELECT name, holder_name, waiting FROM locks" },
];
