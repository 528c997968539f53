// The store's keys and locks. They are read only if the store exists, since a read can create it.

import type { VNode } from "preact";
import { useRef } from "preact/hooks";
import type { StoreStatus } from "../api-types";
import { ApiError } from "../api";
import { EmptyState } from "../components/empty-state";
import { useData } from "../data";
import { storeStatus } from "../fleet/sources";
import { useKey } from "../keyboard";
import { navigate, pageUrl, type Route } from "../router";
import { toSentence } from "../text";
import type { Page } from "./page";
import { Condition } from "./store/condition";
import { KeyList } from "./store/list";
import { Locks } from "./store/locks";
import { Value } from "./store/value";
import "./store.css";

function View({ route }: { route: Route }): VNode {
  const { value: status, error } = useData(storeStatus);
  const isDisabled = error instanceof ApiError && error.status === 404;
  return (
    <>
      <h1 class="unseen">Store</h1>
      {error ? (
        <EmptyState kind={isDisabled ? "none" : "failed"} message={toSentence(error.message)} />
      ) : !status ? (
        <EmptyState kind="loading" message="The store's status is loading" />
      ) : status.availability === "unused" ? (
        <EmptyState
          kind="none"
          message="The fleet has no store yet. The first key or lock creates it:"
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
  const close = (): void => navigate(pageUrl("store", [], parameters), { replace: true });
  useKey("Escape", () => key !== undefined && close());
  const isAvailable = status.availability === "available";
  // The first read may make the agent catch up, which must not cancel that read.
  const isReadable = useRef(false);
  isReadable.current = isAvailable || (isReadable.current && status.availability === "starting");
  return (
    <>
      <Condition status={status} />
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
