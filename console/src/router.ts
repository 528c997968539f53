// Hash router: `#/machines/fra-017?state=down` is the page "machines", the path ["fra-017"] and the
// parameter "state". All shareable state lives in the URL.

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

/** Redirects for old page names. */
const LEGACY_ROUTES: Readonly<Record<string, [PageName, Parameters]>> = {
  zones: ["overview", {}],
  hosts: ["machines", {}],
  members: ["health", { section: "connections" }],
};

function safeDecode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** Parses a URL fragment. Unknown pages fall back to the overview. */
export function parseRoute(hash: string): Route {
  const [pathname = "", query = ""] = hash.replace(/^#\/?/, "").split(/\?(.*)/s);
  const [name = "", ...path] = pathname
    .split("/")
    .filter((part) => part !== "")
    .map(safeDecode);
  const parameters = Object.fromEntries(new URLSearchParams(query));
  const [page, defaults] = LEGACY_ROUTES[name] ?? [
    PAGES.find((item) => item === name) ?? "overview",
    {},
  ];
  return { page, path, parameters: { ...defaults, ...parameters } };
}

/** Builds a page's URL, omitting empty parameters. */
export function pageUrl(
  page: PageName,
  path: readonly string[] = [],
  parameters: Readonly<Record<string, string | undefined>> = {},
): string {
  const defined = Object.entries(parameters).filter(
    (item): item is [string, string] => item[1] !== undefined && item[1] !== "",
  );
  // Slashes and colons are valid in a fragment, and more readable unescaped.
  const query = defined
    .map(
      ([name, value]) =>
        `${name}=${encodeURIComponent(value).replace(/%2F|%3A/g, decodeURIComponent)}`,
    )
    .join("&");
  return `#/${[page, ...path.map(encodeURIComponent)].join("/")}${query ? `?${query}` : ""}`;
}

/** The map at a zone, such as `/eu/paris`. */
export function zoneUrl(path: string): string {
  return pageUrl(
    "overview",
    path.split("/").filter((part) => part !== ""),
  );
}

/** A machine, beside the others of its region. */
export function machineUrl({ name, zone }: { name: string; zone: string }): string {
  return pageUrl("machines", [name], { zone });
}

/** The current route. */
export const route = signal<Route>(
  parseRoute(typeof location === "undefined" ? "" : location.hash),
);

/** Navigates to a URL. `replace` replaces the current history entry. */
export function navigate(url: string, { replace = false } = {}): void {
  if (replace) history.replaceState(null, "", url);
  else history.pushState(null, "", url);
  syncRoute();
}

/** Updates parameters of the current URL without adding a history entry. */
export function setParameters(parameters: Readonly<Record<string, string | undefined>>): void {
  const { page, path, parameters: previous } = route.value;
  navigate(pageUrl(page, path, { ...previous, ...parameters }), { replace: true });
}

function syncRoute(): void {
  // Ignore in-page anchors such as `#main`.
  if (location.hash === "" || location.hash.startsWith("#/"))
    route.value = parseRoute(location.hash);
}

export function start(): void {
  addEventListener("hashchange", syncRoute);
  addEventListener("popstate", syncRoute);
}
