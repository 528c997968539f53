// Display names. Links, queries and commands use the agent's real name.

import { signal } from "@preact/signals";
import type { Agent, Attributes } from "../api-types";

interface Named {
  name: string;
  member?: string;
  attributes?: Attributes;
}

/** An agent without `--name` uses the first digits of its member id. */
const DEFAULT_NAME = /^[0-9a-f]{8}$/;

/** Host names by default name, for responses that carry no attributes. */
export const hostNames = signal<ReadonlyMap<string, string>>(new Map());

const isUnnamed = ({ name, member }: Named): boolean =>
  DEFAULT_NAME.test(name) && (member?.startsWith(name) ?? true);

function hostNameOf({ attributes }: Named): string | undefined {
  const host = attributes?.hostname;
  return typeof host === "string" && host !== "" ? host : undefined;
}

/** Replaces the known host names with those of these machines. */
export function setHostNames(machines: readonly Named[]): void {
  const next = new Map(
    machines
      .filter(isUnnamed)
      .map((machine) => [machine.name, hostNameOf(machine) ?? machine.name]),
  );
  const old = hostNames.peek();
  const isSame =
    next.size === old.size && [...next].every(([name, item]) => old.get(name) === item);
  if (!isSame) hostNames.value = next;
}

/** A machine's `--name`, or else its host name. */
export function displayName(machine: Named): string {
  if (!isUnnamed(machine)) return machine.name;
  return hostNameOf(machine) ?? hostNames.value.get(machine.name) ?? machine.name;
}

/** The same for the agent that serves the page, once it is known. */
export const agentName = (agent: Agent | undefined): string | undefined =>
  agent && displayName(agent);

/** Whether a topic or key belongs to Spinglass itself. */
export const isInternal = (name: string): boolean => name.startsWith("&");
