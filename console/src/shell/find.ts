// Finds what a text may mean.

import type { Service, Topic } from "../answers";
import { api } from "../api";
import { machinesOf, text as asText, type State, type Zone } from "../fleet/model";
import { displayName } from "../fleet/names";
import { PAGES, to, toMachine, toZone } from "../router";
import { several } from "../units";

export interface Hit {
  title: "Machines" | "Regions" | "Services" | "Topics" | "Pages";
  says: string;
  /** What distinguishes it from others of its name. */
  where?: string;
  state?: State;
  href: string;
}

/** Maximum number of hits of one kind. */
const MOST = 5;

/** The best matches first: those that begin with the text. */
function best<T>(items: readonly T[], nameOf: (item: T) => string, wanted: string): T[] {
  const low = wanted.toLowerCase();
  const rank = (item: T): number => nameOf(item).toLowerCase().indexOf(low);
  return items
    .map((item) => ({ item, at: rank(item) }))
    .filter(({ at }) => at >= 0)
    .sort((a, b) => Math.min(a.at, 1) - Math.min(b.at, 1))
    .slice(0, MOST)
    .map(({ item }) => item);
}

function zonesOf(zone: Zone): Zone[] {
  return [zone, ...zone.zones.flatMap(zonesOf)];
}

/** Searches all that the page has loaded. A time such as `14:05` leads to what happened then. */
export function findHere(
  wanted: string,
  fleet: Zone | undefined,
  topics: readonly Topic[],
  services: readonly Service[],
): Hit[] {
  const zones = fleet ? zonesOf(fleet).slice(1) : [];
  const [, time] = /(?:^|\s)((?:[01]?\d|2[0-3]):[0-5]\d)$/.exec(wanted) ?? [];
  return [
    ...best(fleet ? machinesOf(fleet) : [], (it) => `${displayName(it)}\n${it.name}`, wanted).map(
      (it): Hit => ({
        title: "Machines",
        says: displayName(it),
        where: it.zone,
        state: it.state,
        href: toMachine(it),
      }),
    ),
    ...best(zones, (it) => (wanted.startsWith("/") ? it.path : it.name), wanted).map((it): Hit => ({
      title: "Regions",
      says: it.path,
      where: several(it.total, "machine"),
      href: toZone(it.path),
    })),
    ...best(services, (it) => [it.name, ...it.tags].join("\n"), wanted).map((it): Hit => ({
      title: "Services",
      says: it.name,
      where: `${it.usable} of ${it.instances} working`,
      href: to("services", [it.name], { zone: "/" }),
    })),
    ...best(topics, (it) => it.topic, wanted).map((it): Hit => ({
      title: "Topics",
      says: it.topic,
      href: to("topics", [it.topic]),
    })),
    ...best(
      PAGES.filter((it) => it !== "experiment"),
      (it) => (it === "store" ? "store keys locks" : it),
      wanted,
    ).map((it): Hit => ({
      title: "Pages",
      says: it === "sql" ? "SQL" : it.charAt(0).toUpperCase() + it.slice(1),
      href: to(it),
    })),
    ...(time === undefined
      ? []
      : [
          {
            title: "Pages",
            says: `What happened at ${time}`,
            href: to("health", [], { at: time }),
          } satisfies Hit,
        ]),
  ];
}

/** Asks the agents for machines anywhere whose name or host name contains the text. */
export async function findMachines(wanted: string, stop: AbortSignal): Promise<Hit[]> {
  const quoted = wanted.toLowerCase().replaceAll("'", "''").slice(0, 100);
  const { rows } = await api.hosts(
    `SELECT id, zone, hostname FROM hosts WHERE CONTAINS(LOWER(id), '${quoted}') `
      + `OR CONTAINS(LOWER(hostname), '${quoted}') LIMIT ${MOST}`,
    {},
    stop,
  );
  return rows.flatMap((row): Hit[] => {
    const [name, zone] = [asText(row.id), asText(row.zone)];
    return name === undefined || zone === undefined
      ? []
      : [
          {
            title: "Machines",
            says: displayName({ name, attributes: row }),
            where: zone,
            state: "up",
            href: toMachine({ name, zone }),
          },
        ];
  });
}
