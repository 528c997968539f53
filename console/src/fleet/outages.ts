// Outages that can exist while every machine is up: a paused store, and services that are down.

import type { Alarm, Service, StoreStatus } from "../api-types";
import { pageUrl } from "../router";
import { toSentence, parseInlineCode } from "../text";
import { pluralise } from "../units";
import type { Issue } from "./status";

const PAUSED = "The store is paused";
/** The alarm that an agent raises after a prolonged pause. */
const PAUSE_ALARM = "store";

export const isPaused = (store: StoreStatus | undefined): boolean =>
  store?.availability === "no_quorum" || store?.availability === "unreachable";

const isDown = (service: Service): boolean => service.usable === 0;

/** The worst outage in one sentence, if there is any. */
export function outageHeadline(
  store: StoreStatus | undefined,
  services: readonly Service[],
): string | undefined {
  if (isPaused(store)) return PAUSED;
  const { length } = services.filter(isDown);
  if (!length) return undefined;
  return `${pluralise(length, "service has", "services have")} no working instance`;
}

/** The outages, except one that an alarm reports already. */
export function outages(
  store: StoreStatus | undefined,
  services: readonly Service[],
  alarms: readonly Alarm[],
): Issue[] {
  const issues = services.filter(isDown).map(({ name, instances }): Issue => {
    const href = pageUrl("services", [name], { zone: "/" });
    const subject = instances === 1 ? "Its only instance is" : `Its ${instances} instances are`;
    return {
      kind: "down",
      title: ["Service ", { text: name, href }, " has no working instance"],
      remedy: [`${subject} failing or draining.`],
      link: { href, label: "Show" },
    };
  });
  if (store && isPaused(store) && !alarms.some((alarm) => alarm.kind === PAUSE_ALARM)) {
    issues.unshift({
      kind: "down",
      title: [PAUSED],
      remedy: parseInlineCode(toSentence(store.detail)),
      link: { href: pageUrl("store"), label: "Show" },
    });
  }
  return issues;
}
