// Read-only queries on all tables.

import type { VNode } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Attributes } from "../answers";
import { api } from "../api";
import { Choice } from "../components/choice";
import { Command } from "../components/command";
import { Empty } from "../components/empty";
import { Table, nameOfSort, sortOf, useSorted, type Column } from "../components/table";
import { useAnswer, useData } from "../data";
import { agentName } from "../fleet/names";
import { agent } from "../fleet/sources";
import { change, type Route } from "../router";
import { shown } from "../units";
import { ResultChart } from "./sql/chart";
import { columnsOf, identifier } from "./sql/complete";
import { Editor } from "./sql/editor";
import { EXAMPLES, type Form } from "./sql/examples";
import { forget, queries, remember } from "./sql/history";
import { Menu } from "./sql/menu";
import { loadSchema, run, type Result } from "./sql/run";
import type { Page } from "./page";
import "./sql.css";

const FIRST = EXAMPLES[0]?.sql ?? "";

/** A row, with its number as its key. */
interface Numbered {
  at: number;
  values: Attributes;
}
const keyOf = (row: Numbered): string => String(row.at);

function View({ route: { parameters } }: { route: Route }): VNode {
  const { q = FIRST, as, by, of, sort } = parameters;
  const [typed, setTyped] = useState(q);
  useEffect(() => setTyped(q), [q]);
  const [runs, setRuns] = useState(0);
  const { value, error } = useAnswer((stop) => run(q, stop), [q, runs]);
  /** The last result stays until the next one comes. */
  const last = useRef<Result | undefined>(undefined);
  last.current = value ?? last.current;
  const result = last.current;
  useEffect(() => {
    if (value && parameters.q !== undefined) remember(q);
  }, [value]);
  const { value: zones } = useAnswer(api.ownZones, []);
  const { value: schema } = useAnswer(loadSchema, []);
  const columns = useMemo(
    () =>
      columnsOf([
        ...(zones?.at(-1)?.rows.map((row) => row.attributes) ?? []),
        ...(result?.noun === "machine" ? result.rows : []),
        // A region's rows do not name it.
        { zone: zones?.at(-1)?.path ?? "/" },
      ]),
    [zones, result],
  );
  const ask = (sql: string, form?: Form): void => {
    setTyped(sql);
    setRuns(runs + 1);
    change({ q: sql, sort: undefined, ...(form && { as: form.as, by: form.by, of: form.of }) });
  };
  return (
    <>
      <h1 class="unseen">SQL</h1>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          ask(typed);
        }}
      >
        <Editor
          value={typed}
          columns={columns}
          schema={schema}
          onChange={setTyped}
          onRun={() => ask(typed)}
        />
        <div class="actions">
          <button class="button main">Run</button>
          <History onChoose={ask} />
          <Menu id="examples" title="Examples">
            {EXAMPLES.map(({ says, sql, form = {} }) => (
              <button key={says} type="button" onClick={() => ask(sql, form)}>
                <span>{says}</span>
                <code>{sql}</code>
              </button>
            ))}
          </Menu>
          <Menu id="tables" title="Tables">
            {[...(schema ?? [])].map(([table, names]) => (
              <button
                key={table}
                type="button"
                onClick={() => ask(`SELECT * FROM ${identifier(table)} LIMIT 100`, {})}
              >
                <span>{table}</span>
                <code>{names.join(", ")}</code>
              </button>
            ))}
            {!schema && <p class="second">The list of tables has not loaded.</p>}
          </Menu>
          {result && !value && !error && <span class="second runs">The query runs.</span>}
          <span id="editor-keys" class="second keys">
            <kbd>Ctrl</kbd> <kbd>Enter</kbd> runs it, <kbd>Ctrl</kbd> <kbd>Space</kbd> suggests
            names
          </span>
        </div>
      </form>
      {error && (
        <p class="bad" role="alert">
          {error.message}
          {result && <span class="second"> Below is the result before.</span>}
        </p>
      )}
      {result && (
        <div class="about">
          <p class="second" role="status">
            {result.summary}
          </p>
          <Choice
            title="Result"
            value={as === "chart" ? as : "table"}
            onChange={(chosen) => change({ as: chosen === "chart" ? chosen : undefined })}
            options={[
              { value: "table", label: "Table" },
              { value: "chart", label: "Chart" },
            ]}
          />
        </div>
      )}
      {!result ? (
        !error && <Empty kind="loading" says="The query runs" />
      ) : as === "chart" ? (
        <ResultChart
          columns={result.columns.filter(isShown)}
          rows={result.rows}
          noun={result.noun}
          by={by}
          of={of}
          onChange={change}
        />
      ) : (
        <ResultTable result={result} sort={sort} />
      )}
      <Psql />
    </>
  );
}

/** Names with `&` are the agents' own. */
const isShown = (column: string): boolean => !column.startsWith("&");

function ResultTable({ result, sort: by }: { result: Result; sort: string | undefined }): VNode {
  const columns = useMemo(
    () =>
      result.columns
        .filter(isShown)
        .map((name, at): Column<Numbered> => ({
          name,
          title: name,
          isNumber: result.rows.some((row) => typeof row[name] === "number"),
          value: ({ values: { [name]: value } }) =>
            typeof value === "number" ? value : shown(value) || undefined,
          cell: ({ values: { [name]: value } }) => <span title={shown(value)}>{shown(value)}</span>,
          ...(at < 4 && { narrow: (["first", "end", "below", "below-end"] as const)[at] }),
        })),
    [result],
  );
  const found = useMemo(() => result.rows.map((values, at) => ({ at, values })), [result]);
  const sort = sortOf(by);
  const rows = useSorted(found, columns, sort, keyOf, String(result.columns));
  return (
    <div class="result" style={{ "--wide": `${columns.length * 110}px` }}>
      <Table
        label="Result"
        columns={columns}
        rows={rows}
        keyOf={keyOf}
        sort={sort}
        onSort={(chosen) => change({ sort: nameOfSort(chosen) })}
        empty={<Empty kind="filtered" says={`No ${result.noun} matches.`} />}
      />
    </div>
  );
}

function History({ onChoose }: { onChoose: (sql: string) => void }): VNode {
  const { value: all } = queries;
  return (
    <Menu id="history" title="History">
      {all.map((sql) => (
        <button key={sql} type="button" onClick={() => onChoose(sql)}>
          <code>{sql}</code>
        </button>
      ))}
      {all.length ? (
        <button type="button" class="second" onClick={forget}>
          Forget all
        </button>
      ) : (
        <p class="second">Queries that you run stand here.</p>
      )}
    </Menu>
  );
}

function Psql(): VNode {
  const { value: told } = useData(agent);
  return (
    <div class="psql">
      <p class="second">
        PostgreSQL's clients see the same tables, and can also write. On{" "}
        {agentName(told) ?? "the agent's machine"}, unless its <code>--sql</code> names another
        address:
      </p>
      <Command text="psql -h 127.0.0.1 -p 7754" />
    </div>
  );
}

export const sql: Page = { title: () => "SQL", isWide: true, View };
