// The address of what is shown: `#/machines/fra-017?state=down` is the page "machines", the path
// ["fra-017"] and the parameter "state". Addresses hold all that another person should see.

import { signal } from "@preact/signals";

export const PAGES = [
  "overview",
  "machines",
  "topics",
  "services",
  "store",
  "items",
  "mqtt",
  "bans",
  "sql",
  "summaries",
  "health",
  "experiment",
] as const;
export type PageName = (typeof PAGES)[number];
export type Parameters = Readonly<Record<string, string>>;

export interface Route {
  page: PageName;
  /** The parts after the page's name, decoded. */
  path: readonly string[];
  parameters: Parameters;
}

/** Names of pages in older addresses, and where they lead. */
const FORMER: Readonly<Record<string, [PageName, Parameters]>> = {
  zones: ["overview", {}],
  hosts: ["machines", {}],
  members: ["health", { section: "connections" }],
};

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** Reads the part of an address that begins with `#`. An unknown page leads to the overview. */
export function parse(hash: string): Route {
  const [way = "", rest = ""] = hash.replace(/^#\/?/, "").split(/\?(.*)/s);
  const [name = "", ...path] = way
    .split("/")
    .filter((part) => part !== "")
    .map(decoded);
  const parameters = Object.fromEntries(new URLSearchParams(rest));
  const [page, given] = FORMER[name] ?? [PAGES.find((it) => it === name) ?? "overview", {}];
  return { page, path, parameters: { ...given, ...parameters } };
}

/** Writes the address of a page. Parameters without a value are left out. */
export function to(
  page: PageName,
  path: readonly string[] = [],
  parameters: Readonly<Record<string, string | undefined>> = {},
): string {
  const given = Object.entries(parameters).filter(
    (it): it is [string, string] => it[1] !== undefined && it[1] !== "",
  );
  // Slashes and colons read better as they are, and are allowed there.
  const rest = given
    .map(
      ([name, value]) =>
        `${name}=${encodeURIComponent(value).replace(/%2F|%3A/g, decodeURIComponent)}`,
    )
    .join("&");
  return `#/${[page, ...path.map(encodeURIComponent)].join("/")}${rest ? `?${rest}` : ""}`;
}

/** The map at a zone, such as `/eu/paris`. */
export function toZone(path: string): string {
  return to(
    "overview",
    path.split("/").filter((part) => part !== ""),
  );
}

/** A machine, beside the others of its region. */
export function toMachine({ name, zone }: { name: string; zone: string }): string {
  return to("machines", [name], { zone });
}

/** What the page shows now. */
export const route = signal<Route>(parse(typeof location === "undefined" ? "" : location.hash));

/** Goes to an address. `isChange` replaces the current one, so that "back" skips it. */
export function go(address: string, { isChange = false } = {}): void {
  if (isChange) history.replaceState(null, "", address);
  else history.pushState(null, "", address);
  follow();
}

/** Changes parameters of the current address, as a user does who types into a filter. */
export function change(parameters: Readonly<Record<string, string | undefined>>): void {
  const { page, path, parameters: former } = route.value;
  go(to(page, path, { ...former, ...parameters }), { isChange: true });
}

function follow(): void {
  // A link such as `#main` leads to a part of the same page.
  if (location.hash === "" || location.hash.startsWith("#/")) route.value = parse(location.hash);
}

export function start(): void {
  addEventListener("hashchange", follow);
  addEventListener("popstate", follow);
}
