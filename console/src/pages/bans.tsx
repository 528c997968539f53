// The addresses that this machine's guard bans.

import type { VNode } from "preact";
import type { Ban } from "../answers";
import { api } from "../api";
import { Empty } from "../components/empty";
import { Filter } from "../components/filter";
import { Table, type Column } from "../components/table";
import { useAnswer } from "../data";
import { change, type Route } from "../router";
import { count, fullTime, several, span } from "../units";
import type { Page } from "./page";
import "./bans.css";

const ROWS_MAX = 500;

const keyOf = (it: Ban): string => `${it.address} ${it.rule}`;
const COLUMNS: readonly Column<Ban>[] = [
  { name: "address", title: "Address", width: "2fr", narrow: "first", cell: (it) => it.address },
  { name: "rule", title: "Rule", cell: (it) => it.rule },
  {
    name: "reason",
    title: "Reason",
    width: "2fr",
    narrow: "below",
    cell: (it) =>
      it.manual
        ? "Banned by an operator"
        : `${several(it.failures, "failure")} on ${several(it.machines, "machine")}`,
  },
  {
    name: "state",
    title: "State",
    narrow: "end",
    cell: (it) => (it.enforced ? "Enforced" : "Only reported"),
  },
  {
    name: "until",
    title: "Ends in",
    isNumber: true,
    width: "90px",
    narrow: "below-end",
    cell: ({ until }) => (
      <span title={fullTime(new Date(until * 1000))}>
        {span(Math.max(0, until - Date.now() / 1000))}
      </span>
    ),
  },
];

function View({ route }: { route: Route }): VNode {
  const { q: prefix = "" } = route.parameters;
  const { value, error } = useAnswer(
    (stop) => api.bans({ prefix, limit: ROWS_MAX }, stop),
    [prefix],
    { everyMs: 2000 },
  );
  return (
    <>
      <h1 class="unseen">Bans</h1>
      <Filter value={prefix} placeholder="Address prefix" onChange={(q) => change({ q })} />
      {error ? (
        <Empty kind="failed" says={error.message} />
      ) : !value ? (
        <Empty kind="loading" says="Bans are loading" />
      ) : !value.running ? (
        <Empty
          kind="none"
          says="No guard runs on this machine. It bans addresses that fail to log in across the fleet:"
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
              <Empty kind="none" says={prefix ? "No ban matches." : "No address is banned."} />
            }
          />
          <p class="second">
            {count(value.bans.length)} of {several(value.total, "ban")}.{" "}
            <code>spinglass guard why ADDRESS</code> shows the evidence.
          </p>
        </>
      )}
    </>
  );
}

export const bans: Page = { title: () => "Bans", View };
