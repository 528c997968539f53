// A zone's active summary functions and their values.

import type { VNode } from "preact";
import type { Summary, ZoneResponse } from "../../api-types";
import { api, ApiError } from "../../api";
import { Source } from "../../data";
import { moveFocus } from "../../keyboard";
import { formatSpan } from "../../units";
import { Values } from "./values";

/** A function with the names of its output attributes. */
export interface ActiveFunction extends Summary {
  outputs: string[];
}

/** The functions of a zone. Agents evaluate at most 64. */
export function functionsIn(zone: string): Source<ActiveFunction[]> {
  let cache: ActiveFunction[] = [];
  const outputsOf = async (sql: string, signal: AbortSignal): Promise<string[]> => {
    const cached = cache.find((summary) => summary.sql === sql);
    if (cached) return cached.outputs;
    try {
      return (await api.explain(zone, sql, signal)).outputs;
    } catch (error) {
      if (error instanceof ApiError) return [];
      throw error;
    }
  };
  const load = async (signal: AbortSignal): Promise<ActiveFunction[]> => {
    const all = await api.summaries(zone, signal);
    cache = await Promise.all(
      all.map(async (summary) => ({ ...summary, outputs: await outputsOf(summary.sql, signal) })),
    );
    return cache;
  };
  return new Source(load, { intervalMs: 30_000 });
}

/** Whether the agent refuses to replace or remove a function. */
export function isBuiltIn({ name, zone }: Summary): boolean {
  return zone === null || (name === "fleet" && zone === "/");
}

/** Describes where a function is installed, and when it expires. */
export function describeOrigin(summary: Summary): string {
  const { zone, seconds_left: left } = summary;
  if (zone === null || isBuiltIn(summary)) return "built in";
  return `from ${zone}${left === null ? "" : `, ends in ${formatSpan(left)}`}`;
}

interface Props {
  functions: readonly ActiveFunction[];
  /** The zone, once loaded. */
  zoneData: ZoneResponse | undefined;
  hrefOf: (name: string) => string;
  /** The name of the selected function. */
  open: string | undefined;
}

export function Functions({ functions, zoneData, hrefOf, open }: Props): VNode {
  return (
    <ul onKeyDown={(event) => moveFocus(event, "a")}>
      {functions.map((summary) => (
        <li key={summary.name} class={summary.name === open ? "open" : ""}>
          <a
            href={hrefOf(summary.name)}
            {...(summary.name === open && { "aria-current": "true" as const })}
          >
            {summary.name}
          </a>
          <span class="second">{describeOrigin(summary)}</span>
          {zoneData && <Values names={summary.outputs} values={zoneData.summary} />}
          {zoneData?.errors
            .filter((error) => error.startsWith(`${summary.name}: `))
            .map((error) => (
              <p key={error} class="bad">
                {error.slice(summary.name.length + 2)}
              </p>
            ))}
        </li>
      ))}
    </ul>
  );
}
