// Finds machines by member id, which is all that messages, locks and groups carry.

import { signal } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";
import type { Attributes } from "../answers";
import { api } from "../api";
import { machinesOf, regionsOf } from "./model";
import { useFleet } from "./sources";

export interface KnownMember {
  name: string;
  zone: string;
  member?: string;
  attributes: Attributes;
}

/** Agents of other regions, by id. */
const others = signal<ReadonlyMap<string, KnownMember>>(new Map());
/** Regions that were asked for their agents. */
const asked = new Set<string>();
/** Each region costs the agent a question to another one. */
const REGIONS_MAX = 32;

/** Returns a function that finds the agent with an id, if it is known. */
export function useMembers(ids: readonly string[]): (id: string) => KnownMember | undefined {
  const fleet = useFleet();
  const near = useMemo(() => {
    const known = fleet ? machinesOf(fleet) : [];
    return new Map(known.flatMap((it) => (it.member === undefined ? [] : [[it.member, it]])));
  }, [fleet]);
  const find = (id: string): KnownMember | undefined => near.get(id) ?? others.value.get(id);
  const isMissing = fleet !== undefined && ids.some((id) => !find(id));
  // One after the other, until all are found.
  const next = isMissing
    ? regionsOf(fleet)
        .slice(0, REGIONS_MAX)
        .find(({ path }) => !asked.has(path))?.path
    : undefined;
  useEffect(() => {
    if (next !== undefined) void ask(next);
  }, [next]);
  return find;
}

async function ask(region: string): Promise<void> {
  asked.add(region);
  const answer = await api.zone(region).catch(() => undefined);
  const found = (answer?.rows ?? []).flatMap(
    ({ member, name, attributes }): [string, KnownMember][] =>
      member === undefined ? [] : [[member, { name, zone: region, member, attributes }]],
  );
  others.value = new Map([...others.value, ...found]);
}
