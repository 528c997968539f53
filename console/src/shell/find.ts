// Matching for the global search.

import type { Service, Topic } from "../api-types";
import { api } from "../api";
import { machinesOf, asText, type State, type Zone } from "../fleet/model";
import { displayName } from "../fleet/names";
import { PAGES, pageUrl, machineUrl, zoneUrl } from "../router";
import { pluralise } from "../units";

export interface Hit {
  category: "Machines" | "Regions" | "Services" | "Topics" | "Pages";
  label: string;
  /** Distinguishes hits with the same label. */
  detail?: string;
  state?: State;
  href: string;
}

/** Maximum number of hits of one kind. */
const HITS_MAX = 5;

/** Substring matches, with prefix matches first. */
function bestMatches<T>(items: readonly T[], nameOf: (item: T) => string, query: string): T[] {
  const needle = query.toLowerCase();
  const rank = (item: T): number => nameOf(item).toLowerCase().indexOf(needle);
  return items
    .map((item) => ({ item, index: rank(item) }))
    .filter(({ index }) => index >= 0)
    .sort((a, b) => Math.min(a.index, 1) - Math.min(b.index, 1))
    .slice(0, HITS_MAX)
    .map(({ item }) => item);
}

function zonesOf(zone: Zone): Zone[] {
  return [zone, ...zone.zones.flatMap(zonesOf)];
}

/** Searches the loaded data. A time such as `14:05` links to the log at that time. */
export function searchLocal(
  query: string,
  fleet: Zone | undefined,
  topics: readonly Topic[],
  services: readonly Service[],
): Hit[] {
  const zones = fleet ? zonesOf(fleet).slice(1) : [];
  const [, time] = /(?:^|\s)((?:[01]?\d|2[0-3]):[0-5]\d)$/.exec(query) ?? [];
  return [
    ...bestMatches(
      fleet ? machinesOf(fleet) : [],
      (machine) => `${displayName(machine)}\n${machine.name}`,
      query,
    ).map((machine): Hit => ({
      category: "Machines",
      label: displayName(machine),
      detail: machine.zone,
      state: machine.state,
      href: machineUrl(machine),
    })),
    ...bestMatches(zones, (zone) => (query.startsWith("/") ? zone.path : zone.name), query).map(
      (zone): Hit => ({
        category: "Regions",
        label: zone.path,
        detail: pluralise(zone.total, "machine"),
        href: zoneUrl(zone.path),
      }),
    ),
    ...bestMatches(services, (service) => [service.name, ...service.tags].join("\n"), query).map(
      (service): Hit => ({
        category: "Services",
        label: service.name,
        detail: `${service.usable} of ${service.instances} healthy`,
        href: pageUrl("services", [service.name], { zone: "/" }),
      }),
    ),
    ...bestMatches(topics, (topic) => topic.topic, query).map((topic): Hit => ({
      category: "Topics",
      label: topic.topic,
      href: pageUrl("topics", [topic.topic]),
    })),
    ...bestMatches(
      PAGES.filter((page) => page !== "experiment"),
      (page) => (page === "store" ? "store keys locks" : page),
      query,
    ).map((page): Hit => ({
      category: "Pages",
      label: page === "sql" ? "SQL" : page.charAt(0).toUpperCase() + page.slice(1),
      href: pageUrl(page),
    })),
    ...(time === undefined
      ? []
      : [
          {
            category: "Pages",
            label: `What happened at ${time}`,
            href: pageUrl("health", [], { at: time }),
          } satisfies Hit,
        ]),
  ];
}

/** Queries the fleet for machines whose name or host name contains the text. */
export async function searchMachines(query: string, signal: AbortSignal): Promise<Hit[]> {
  const quoted = query.toLowerCase().replaceAll("'", "''").slice(0, 100);
  const { rows } = await api.hosts(
    `SELECT id, zone, hostname FROM hosts WHERE CONTAINS(LOWER(id), '${quoted}') `
      + `OR CONTAINS(LOWER(hostname), '${quoted}') LIMIT ${HITS_MAX}`,
    {},
    signal,
  );
  return rows.flatMap((row): Hit[] => {
    const [name, zone] = [asText(row.id), asText(row.zone)];
    return name === undefined || zone === undefined
      ? []
      : [
          {
            category: "Machines",
            label: displayName({ name, attributes: row }),
            detail: zone,
            state: "up",
            href: machineUrl({ name, zone }),
          },
        ];
  });
}
