// Finds machines by member id, which is all that messages, locks and groups carry.

import { signal } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";
import type { Attributes } from "../api-types";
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
const remoteMembers = signal<ReadonlyMap<string, KnownMember>>(new Map());
/** Regions whose members have been requested. */
const requestedRegions = new Set<string>();
/** Each region costs the agent one remote request. */
const REGIONS_MAX = 32;

/** Returns a function that finds the agent with an id, if it is known. */
export function useMembers(ids: readonly string[]): (id: string) => KnownMember | undefined {
  const fleet = useFleet();
  const local = useMemo(() => {
    const machines = fleet ? machinesOf(fleet) : [];
    return new Map(
      machines.flatMap((machine) =>
        machine.member === undefined ? [] : [[machine.member, machine]],
      ),
    );
  }, [fleet]);
  const find = (id: string): KnownMember | undefined =>
    local.get(id) ?? remoteMembers.value.get(id);
  const isMissing = fleet !== undefined && ids.some((id) => !find(id));
  // Fetch one region at a time, until all ids are resolved.
  const next = isMissing
    ? regionsOf(fleet)
        .slice(0, REGIONS_MAX)
        .find(({ path }) => !requestedRegions.has(path))?.path
    : undefined;
  useEffect(() => {
    if (next !== undefined) void fetchMembers(next);
  }, [next]);
  return find;
}

async function fetchMembers(region: string): Promise<void> {
  requestedRegions.add(region);
  const response = await api.zone(region).catch(() => undefined);
  const members = (response?.rows ?? []).flatMap(
    ({ member, name, attributes }): [string, KnownMember][] =>
      member === undefined ? [] : [[member, { name, zone: region, member, attributes }]],
  );
  remoteMembers.value = new Map([...remoteMembers.value, ...members]);
}
