// The store's keys and locks. They are read only from a store that exists: a read can found one.

import type { VNode } from "preact";
import { useRef } from "preact/hooks";
import type { StoreStatus } from "../answers";
import { Problem } from "../api";
import { Empty } from "../components/empty";
import { StateMark } from "../components/mark";
import { Says } from "../components/says";
import { useData } from "../data";
import { isPaused } from "../fleet/outages";
import { storeStatus } from "../fleet/sources";
import { useKey } from "../keys";
import { go, to, type Route } from "../router";
import { sentence, withCode } from "../text";
import { several } from "../units";
import type { Page } from "./page";
import { KeyList } from "./store/list";
import { Locks } from "./store/locks";
import { Value } from "./store/value";
import "./store.css";

function View({ route }: { route: Route }): VNode {
  const { value: status, error } = useData(storeStatus);
  const isDisabled = error instanceof Problem && error.status === 404;
  return (
    <>
      <h1 class="unseen">Store</h1>
      {error ? (
        <Empty kind={isDisabled ? "none" : "failed"} says={sentence(error.message)} />
      ) : !status ? (
        <Empty kind="loading" says="The store's status is loading" />
      ) : status.availability === "unused" ? (
        <Empty
          kind="none"
          says="The fleet has no store yet. The first key or lock creates it:"
          command="spinglass kv set greeting hello"
        />
      ) : (
        <Contents status={status} route={route} />
      )}
    </>
  );
}

function Contents({ status, route }: { status: StoreStatus; route: Route }): VNode {
  const { path, parameters } = route;
  const key = path.length ? path.join("/") : undefined;
  const close = (): void => go(to("store", [], parameters), { isChange: true });
  useKey("Escape", () => key !== undefined && close());
  const isAvailable = status.availability === "available";
  // The first read may make the agent catch up, which must not cancel that read.
  const isReadable = useRef(false);
  isReadable.current = isAvailable || (isReadable.current && status.availability === "starting");
  return (
    <>
      <p role="status">
        <StateMark kind={isAvailable ? "up" : isPaused(status) ? "down" : "doubtful"} />{" "}
        <Says text={withCode(sentence(status.detail))} />
        {isAvailable
          && ` It has ${several(status.keepers, "keeper")}`
            + ` and tolerates ${several(status.tolerated_failures, "failure")}.`}
      </p>
      {isReadable.current && (
        <div class={key === undefined ? "parts" : "parts with-one"}>
          <KeyList parameters={parameters} selected={key} hasReplica={status.replica} />
          <div class="part">
            {key !== undefined && <Value key={key} name={key} onClose={close} />}
            <Locks />
          </div>
        </div>
      )}
    </>
  );
}

export const store: Page = { title: ({ path }) => path.join("/") || "Store", View };
