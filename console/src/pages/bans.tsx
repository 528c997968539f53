// The addresses that this machine's guard bans.

import type { VNode } from "preact";
import type { Ban } from "../api-types";
import { api } from "../api";
import { EmptyState } from "../components/empty-state";
import { Filter } from "../components/filter";
import { Table, type Column } from "../components/table";
import { useQuery } from "../data";
import { setParameters, type Route } from "../router";
import { formatCount, formatDateTime, pluralise, formatSpan } from "../units";
import type { Page } from "./page";
import "./bans.css";

const ROWS_MAX = 500;

const keyOf = (ban: Ban): string => `${ban.address} ${ban.rule}`;
const COLUMNS: readonly Column<Ban>[] = [
  { name: "address", title: "Address", width: "2fr", narrow: "first", cell: (ban) => ban.address },
  { name: "rule", title: "Rule", cell: (ban) => ban.rule },
  {
    name: "reason",
    title: "Reason",
    width: "2fr",
    narrow: "below",
    cell: (ban) =>
      ban.manual
        ? "Banned by an operator"
        : `${pluralise(ban.failures, "failure")} on ${pluralise(ban.machines, "machine")}`,
  },
  {
    name: "state",
    title: "State",
    narrow: "end",
    cell: (ban) => (ban.enforced ? "Enforced" : "Only reported"),
  },
  {
    name: "until",
    title: "Ends in",
    isNumber: true,
    width: "110px",
    narrow: "below-end",
    cell: ({ until }) => (
      <span title={formatDateTime(new Date(until * 1000))}>
        {formatSpan(until - Date.now() / 1000)}
      </span>
    ),
  },
];

function View({ route }: { route: Route }): VNode {
  const { q: prefix = "" } = route.parameters;
  const { value, error } = useQuery(
    (signal) => api.bans({ prefix, limit: ROWS_MAX }, signal),
    [prefix],
    { intervalMs: 2000 },
  );
  return (
    <>
      <h1 class="unseen">Bans</h1>
      <Filter
        value={prefix}
        placeholder="Address, or its beginning"
        onChange={(q) => setParameters({ q })}
      />
      {error ? (
        <EmptyState kind="failed" message={error.message} />
      ) : !value ? (
        <EmptyState kind="loading" message="Bans are loading" />
      ) : !value.running ? (
        <EmptyState
          kind="none"
          message="No guard runs on this machine. It bans addresses that fail to log in across the fleet:"
          command="spinglass guard --help"
        />
      ) : (
        <>
          <Table
            label="Bans"
            columns={COLUMNS}
            rows={value.bans}
            keyOf={keyOf}
            empty={
              <EmptyState
                kind="none"
                message={prefix ? "No ban matches." : "No address is banned."}
              />
            }
          />
          <p class="second">
            {formatCount(value.bans.length)} of {pluralise(value.total, "ban")}.{" "}
            <code>spinglass guard why ADDRESS</code> shows the evidence.
          </p>
        </>
      )}
    </>
  );
}

export const bans: Page = { title: () => "Bans", View };
