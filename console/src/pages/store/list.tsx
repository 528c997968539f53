// The keys with a prefix, one page at a time.

import type { VNode } from "preact";
import { useEffect, useMemo } from "preact/hooks";
import type { KeyPreview } from "../../api-types";
import { api } from "../../api";
import { EmptyState } from "../../components/empty-state";
import { Filter } from "../../components/filter";
import { InternalSwitch, showsInternal } from "../../components/internal";
import { Table, type Column } from "../../components/table";
import { Source, useData } from "../../data";
import { setParameters, pageUrl, type Parameters } from "../../router";
import { formatBytes, formatCount, pluralise, formatSpan } from "../../units";

const REFRESH_MS = 3000;
/** Each listing makes the agent scan all matching keys, so longer ones refresh only on request. */
const REFRESH_KEYS_MAX = 10_000;
/** The agent lists this much of each value. */
const PREVIEW_BYTES = 128;

const keyOf = (entry: KeyPreview): string => entry.key;
const COLUMNS: readonly Column<KeyPreview>[] = [
  { name: "key", title: "Key", narrow: "first", cell: keyOf },
  {
    name: "value",
    title: "Value",
    narrow: "below",
    cell: ({ text, hex, bytes }) => (
      <>
        {text ?? <span class="second">binary: {hex}</span>}
        {bytes > PREVIEW_BYTES && "…"}
      </>
    ),
  },
  {
    name: "size",
    title: "Size",
    isNumber: true,
    width: "90px",
    narrow: "end",
    cell: (entry) => formatBytes(entry.bytes),
  },
  {
    name: "revision",
    title: "Revision",
    isNumber: true,
    width: "90px",
    cell: (entry) => entry.revision,
  },
  {
    name: "ttl",
    title: "TTL",
    isNumber: true,
    width: "70px",
    cell: (entry) => (entry.ttl === undefined ? "–" : formatSpan(entry.ttl)),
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
    () => new Source((signal) => api.keys({ prefix, after, internal }, signal)),
    [prefix, after, internal],
  );
  const { value: page, error } = useData(source);
  const isLive = hasReplica && (page?.total ?? 0) <= REFRESH_KEYS_MAX;
  const refresh = (): void => {
    if (!document.hidden) void source.prefetch();
  };
  useEffect(() => {
    const timer = isLive ? setInterval(refresh, REFRESH_MS) : undefined;
    return () => clearInterval(timer);
  }, [source, isLive]);
  const pageAfter = (key?: string): string => pageUrl("store", [], { ...parameters, after: key });
  return (
    <div class="part all">
      <Filter
        value={prefix}
        placeholder="Key prefix"
        onChange={(q) => setParameters({ q, after: undefined })}
      >
        <InternalSwitch />
      </Filter>
      <Table
        label="Keys"
        columns={COLUMNS}
        rows={page && !error ? page.keys : []}
        keyOf={keyOf}
        selected={selected}
        hrefOf={(entry) => pageUrl("store", [entry.key], parameters)}
        empty={
          error ? (
            <EmptyState kind="failed" message={error.message} retry={refresh} />
          ) : !page ? (
            <EmptyState kind="loading" message="Keys are loading" />
          ) : prefix || after ? (
            <EmptyState kind="filtered" message="No key matches." />
          ) : (
            <EmptyState
              kind="none"
              message="No keys yet. This sets one:"
              command="spinglass kv set greeting hello"
            />
          )
        }
      />
      {page && (
        <p class="paging">
          <span class="second grow">
            {formatCount(page.keys.length)} of {pluralise(page.total, "key")}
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
