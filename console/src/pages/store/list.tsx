// The keys with a prefix, one page at a time.

import type { VNode } from "preact";
import { useEffect, useMemo } from "preact/hooks";
import type { KeyPreview } from "../../answers";
import { api } from "../../api";
import { Empty } from "../../components/empty";
import { Filter } from "../../components/filter";
import { InternalSwitch, showsInternal } from "../../components/internal";
import { Table, type Column } from "../../components/table";
import { Source, useData } from "../../data";
import { change, to, type Parameters } from "../../router";
import { bytes, count, several, span } from "../../units";

const REFRESH_MS = 3000;
/** Each listing makes the agent scan all matching keys, so longer ones refresh only on request. */
const REFRESH_KEYS_MAX = 10_000;

const keyOf = (it: KeyPreview): string => it.key;
const COLUMNS: readonly Column<KeyPreview>[] = [
  { name: "key", title: "Key", narrow: "first", cell: keyOf },
  {
    name: "value",
    title: "Value",
    narrow: "below",
    cell: (it) => it.text ?? <span class="second">binary: {it.hex}</span>,
  },
  {
    name: "size",
    title: "Size",
    isNumber: true,
    width: "90px",
    narrow: "end",
    cell: (it) => bytes(it.bytes),
  },
  { name: "revision", title: "Revision", isNumber: true, width: "90px", cell: (it) => it.revision },
  {
    name: "ttl",
    title: "TTL",
    isNumber: true,
    width: "70px",
    cell: (it) => (it.ttl === undefined ? "–" : span(it.ttl)),
  },
];

interface Props {
  parameters: Parameters;
  selected: string | undefined;
  /** Without a replica, each listing transfers all matching values from another agent. */
  hasReplica: boolean;
}

export function KeyList({ parameters, selected, hasReplica }: Props): VNode {
  const { q: prefix = "", after = "" } = parameters;
  const internal = showsInternal();
  const source = useMemo(
    () => new Source((stop) => api.keys({ prefix, after, internal }, stop)),
    [prefix, after, internal],
  );
  const { value: page, error } = useData(source);
  const isLive = hasReplica && (page?.total ?? 0) <= REFRESH_KEYS_MAX;
  const refresh = (): void => {
    if (!document.hidden) void source.foresee();
  };
  useEffect(() => {
    const timer = isLive ? setInterval(refresh, REFRESH_MS) : undefined;
    return () => clearInterval(timer);
  }, [source, isLive]);
  const pageAfter = (key?: string): string => to("store", [], { ...parameters, after: key });
  return (
    <div class="part all">
      <Filter
        value={prefix}
        placeholder="Key prefix"
        onChange={(q) => change({ q, after: undefined })}
      >
        <InternalSwitch />
      </Filter>
      <Table
        label="Keys"
        columns={COLUMNS}
        rows={page && !error ? page.keys : []}
        keyOf={keyOf}
        selected={selected}
        hrefOf={(it) => to("store", [it.key], parameters)}
        empty={
          error ? (
            <Empty kind="failed" says={error.message} retry={refresh} />
          ) : !page ? (
            <Empty kind="loading" says="Keys are loading" />
          ) : prefix || after ? (
            <Empty kind="filtered" says="No key matches." />
          ) : (
            <Empty
              kind="none"
              says="No keys yet. This sets one:"
              command="spinglass kv set greeting hello"
            />
          )
        }
      />
      {page && (
        <p class="paging">
          <span class="second grow">
            {count(page.keys.length)} of {several(page.total, "key")}
          </span>
          {!isLive && (
            <button type="button" class="button" onClick={refresh}>
              Refresh
            </button>
          )}
          {after && (
            <a class="button" href={pageAfter()}>
              First page
            </a>
          )}
          {page.more && (
            <a class="button" href={pageAfter(page.keys.at(-1)?.key)}>
              Next page
            </a>
          )}
        </p>
      )}
    </div>
  );
}
