// Display titles and formatting for attributes.

import type { Attributes, Json } from "../../api-types";
import { formatBytes, formatPercent, formatDuration } from "../../units";
import { asNumber, formatValue } from "../../values";

interface AttributeFormat {
  title: string;
  format?: (value: Json) => string;
}

/** Formats one of the agent's measurements, unless a user has put something else there. */
const measured =
  (format: (value: number) => string) =>
  (value: Json): string => {
    const number = asNumber(value);
    return number === undefined ? formatValue(value) : format(number);
  };

/** Attributes that agents set themselves, in the order in which they are shown. */
const BUILT_IN: Readonly<Record<string, AttributeFormat>> = {
  cpus: { title: "CPUs" },
  memory: { title: "Memory", format: measured(formatBytes) },
  booted: {
    title: "Booted",
    format: measured((time) => `${formatDuration(Date.now() / 1000 - time)} ago`),
  },
  agent: { title: "Version", format: (value) => formatValue(value).replace(/^spinglass /, "") },
  os: {
    title: "System",
    format: (value) =>
      formatValue(value)
        .replace(/^Linux \((.+)\)$/, "$1")
        .replace("GNU/Linux ", ""),
  },
  arch: { title: "Processor" },
  kernel: { title: "Kernel" },
  hostname: { title: "Host name" },
  contacts: { title: "Address", format: (value) => [value].flat().map(formatValue).join(", ") },
  load: { title: "Load average" },
  memory_used: { title: "Memory in use", format: measured(formatPercent) },
  alarms: { title: "Alarms" },
  services: { title: "Services", format: (value) => formatValue(value).replaceAll(" ?", ": ") },
  mqtt_clients: { title: "MQTT clients" },
  mqtt_queued: { title: "Queued MQTT messages" },
  mqtt_retained: { title: "Retained MQTT messages" },
  capped: { title: "Receive limit", format: (value) => (value === 1 ? "yes" : formatValue(value)) },
};

/** Attributes that are uninformative or displayed elsewhere. */
const HIDDEN: ReadonlySet<string> = new Set(["id", "zone", "depth", "nmembers", "unheard"]);
const IN_CHARTS: ReadonlySet<string> = new Set(["load", "memory_used"]);

/** A reference to a file, by hash and size. */
const OBJECT = /^object:[0-9a-f]{32}:(\d+)$/;

/** Whether an attribute should be displayed. */
export function isUserVisible(name: string): boolean {
  return !name.startsWith("&") && !HIDDEN.has(name);
}

/** `cpus` as `CPUs`. Custom attributes keep their names. */
export function attributeTitle(name: string): string {
  return BUILT_IN[name]?.title ?? name;
}

/** An attribute's value with its unit. */
export function formatAttribute(name: string, value: Json | undefined): string {
  if (value === undefined || value === null) return "";
  const format = BUILT_IN[name]?.format;
  if (format) return format(value);
  const size = typeof value === "string" ? asNumber(Number(OBJECT.exec(value)?.[1])) : undefined;
  return size === undefined ? formatValue(value) : `file of ${formatBytes(size)}`;
}

export interface AttributeRow {
  name: string;
  title: string;
  value: string;
}

/** A machine's attributes for display: custom ones first, then built-in ones. */
export function attributeRows(attributes: Attributes): AttributeRow[] {
  const builtIn = Object.keys(BUILT_IN);
  const isListed = (name: string): boolean =>
    isUserVisible(name)
    && !IN_CHARTS.has(name)
    && !(name === "hostname" && attributes.hostname === attributes.id);
  return Object.keys(attributes)
    .filter(isListed)
    .sort((a, b) => builtIn.indexOf(a) - builtIn.indexOf(b) || a.localeCompare(b))
    .map((name) => ({
      name,
      title: attributeTitle(name),
      value: formatAttribute(name, attributes[name]),
    }));
}
