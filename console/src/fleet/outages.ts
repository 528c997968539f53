// Outages that can exist while every machine is up: a paused store, and services that are down.

import type { Alarm, Service, StoreStatus } from "../answers";
import { to } from "../router";
import { sentence, withCode } from "../text";
import { several } from "../units";
import type { Concern } from "./words";

const PAUSED = "The store is paused";
/** The alarm that an agent raises once a pause has lasted. */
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
  return `${several(length, "service has", "services have")} no working instance`;
}

/** The outages, except one that an alarm reports already. */
export function outages(
  store: StoreStatus | undefined,
  services: readonly Service[],
  alarms: readonly Alarm[],
): Concern[] {
  const found = services.filter(isDown).map(({ name, instances }): Concern => {
    const href = to("services", [name], { zone: "/" });
    const subject = instances === 1 ? "Its only instance is" : `Its ${instances} instances are`;
    return {
      kind: "down",
      title: ["Service ", { text: name, href }, " has no working instance"],
      remedy: [`${subject} failing or draining.`],
      more: { href, says: "Show" },
    };
  });
  if (store && isPaused(store) && !alarms.some((it) => it.kind === PAUSE_ALARM)) {
    found.unshift({
      kind: "down",
      title: [PAUSED],
      remedy: withCode(sentence(store.detail)),
      more: { href: to("store"), says: "Show" },
    });
  }
  return found;
}
