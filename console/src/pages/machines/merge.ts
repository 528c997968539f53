// Merges query results with the fleet model, which adds states and machines that no longer have a
// row.

import { byState, type Machine, type State } from "../../fleet/model";
import { keyOf, type MachineRow } from "./listing";

interface MergeOptions {
  /** Filters machines missing from the results; undefined if the filter cannot run locally. */
  matches: ((machine: Machine) => boolean) | undefined;
  state: State | undefined;
  /** Whether the user chose a sort order. Otherwise unhealthy machines come first. */
  isSorted: boolean;
}

export function mergeRows(
  queried: readonly MachineRow[],
  known: readonly Machine[],
  { matches, state, isSorted }: MergeOptions,
): MachineRow[] {
  // Machines of the agent's own region have a member's id, and all attributes.
  const newer = new Map(
    known
      .filter((machine) => machine.member !== undefined || machine.state !== "up")
      .map((machine) => [keyOf(machine), machine] as const),
  );
  // Pages may overlap if values have changed in between.
  const rows = new Map<string, MachineRow>();
  for (const machine of queried) {
    const key = keyOf(machine);
    const current = newer.get(key);
    const isComplete = current?.member !== undefined;
    rows.set(
      key,
      !current || isComplete
        ? (current ?? machine)
        : { ...machine, state: current.state, suspectedBy: current.suspectedBy },
    );
  }
  for (const [key, machine] of newer) {
    if (machine.state !== "up" && !rows.has(key) && matches?.(machine)) rows.set(key, machine);
  }
  const filtered = [...rows.values()].filter(
    (machine) => state === undefined || machine.state === state,
  );
  if (isSorted) return filtered;
  return [
    ...filtered.filter((machine) => machine.state !== "up").sort(byState),
    ...filtered.filter((machine) => machine.state === "up"),
  ];
}
