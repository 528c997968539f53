// Read-only queries on all tables.

import type { VNode } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Attributes } from "../api-types";
import { api } from "../api";
import { SegmentedControl } from "../components/segmented-control";
import { Command } from "../components/command";
import { EmptyState } from "../components/empty-state";
import { StatusIcon } from "../components/status-icon";
import { Table, formatSort, parseSort, useStableSort, type Column } from "../components/table";
import { useQuery, useData } from "../data";
import { agentName } from "../fleet/names";
import { agent } from "../fleet/sources";
import { setParameters, type Route } from "../router";
import { toSentence } from "../text";
import { formatValue, isNumber } from "../values";
import { ResultChart } from "./sql/chart";
import { columnsOf, identifier } from "./sql/complete";
import { Editor } from "./sql/editor";
import { EXAMPLES, type DisplayOptions } from "./sql/examples";
import { clearHistory, queries, addToHistory } from "./sql/history";
import { Menu } from "./sql/menu";
import { loadSchema, runQuery, type Result } from "./sql/run";
import type { Page } from "./page";
import "./sql.css";

const DEFAULT_QUERY = EXAMPLES[0]?.sql ?? "";

/** A row, keyed by its index. */
interface IndexedRow {
  index: number;
  values: Attributes;
}
const keyOf = (row: IndexedRow): string => String(row.index);

function View({ route: { parameters } }: { route: Route }): VNode {
  const { q = DEFAULT_QUERY, as, by, of, sort } = parameters;
  const [input, setInput] = useState(q);
  // An effect that waits for the paint would overwrite what has been typed meanwhile.
  useLayoutEffect(() => setInput(q), [q]);
  const [runs, setRuns] = useState(0);
  const { value, error } = useQuery((signal) => runQuery(q, signal), [q, runs]);
  /** Keeps the previous result while the next one loads. */
  const last = useRef<Result | undefined>(undefined);
  last.current = value ?? last.current;
  const result = last.current;
  // Saved before the result is shown, since the user may then leave the page.
  useLayoutEffect(() => {
    if (value && parameters.q !== undefined) addToHistory(q);
  }, [value]);
  const { value: zones } = useQuery(api.ownZones, []);
  const { value: schema } = useQuery(loadSchema, []);
  const columns = useMemo(
    () =>
      columnsOf([
        ...(zones?.at(-1)?.rows.map((row) => row.attributes) ?? []),
        ...(result?.noun === "machine" ? result.rows : []),
        // A region's rows have no `zone` attribute.
        { zone: zones?.at(-1)?.path ?? "/" },
      ]),
    [zones, result],
  );
  const submit = (sql: string, display?: DisplayOptions): void => {
    setInput(sql);
    setRuns(runs + 1);
    setParameters({
      q: sql,
      sort: undefined,
      ...(display && { as: display.as, by: display.by, of: display.of }),
    });
  };
  return (
    <>
      <h1 class="unseen">SQL</h1>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          submit(input);
        }}
      >
        <Editor
          value={input}
          columns={columns}
          schema={schema}
          onChange={setInput}
          onRun={() => submit(input)}
        />
        <div class="actions">
          <button class="button main">Run</button>
          <History onSelect={submit} />
          <Menu id="examples" title="Examples">
            {EXAMPLES.map(({ label, sql, display = {} }) => (
              <button key={label} type="button" onClick={() => submit(sql, display)}>
                <span>{label}</span>
                <code>{sql}</code>
              </button>
            ))}
          </Menu>
          <Menu id="tables" title="Tables">
            {[...(schema ?? [])].map(([table, names]) => (
              <button
                key={table}
                type="button"
                onClick={() => submit(`SELECT * FROM ${identifier(table)} LIMIT 100`, {})}
              >
                <span>{table}</span>
                <code>{names.join(", ")}</code>
              </button>
            ))}
            {!schema && <p class="second">The list of tables has not loaded.</p>}
          </Menu>
          {result && !value && !error && <span class="second runs">The query is running.</span>}
          <span id="editor-keys" class="second keys">
            <kbd>Ctrl</kbd> <kbd>Enter</kbd> runs it, <kbd>Ctrl</kbd> <kbd>Space</kbd> suggests
            names
          </span>
        </div>
      </form>
      {error && (
        <p class="bad" role="alert">
          {error.message}
          {result && <span class="second"> The previous result is shown below.</span>}
        </p>
      )}
      {result && (
        <div class="about">
          <div class="grow" role="status">
            <p class="second">{result.summary}</p>
            {result.notices.map((notice) => (
              <p key={notice}>
                <StatusIcon kind="doubtful" /> {toSentence(notice)}
              </p>
            ))}
          </div>
          <a class="button" href={result.csvUrl} download>
            Download CSV
          </a>
          <SegmentedControl
            title="Result"
            value={as === "chart" ? as : "table"}
            onChange={(selected) =>
              setParameters({ as: selected === "chart" ? selected : undefined })
            }
            options={[
              { value: "table", label: "Table" },
              { value: "chart", label: "Chart" },
            ]}
          />
        </div>
      )}
      {!result ? (
        !error && <EmptyState kind="loading" message="The query is running" />
      ) : as === "chart" ? (
        <ResultChart
          columns={result.columns.filter(isVisible)}
          rows={result.rows}
          noun={result.noun}
          by={by}
          of={of}
          onChange={setParameters}
        />
      ) : (
        <ResultTable result={result} sort={sort} />
      )}
      <Psql />
    </>
  );
}

/** Names starting with `&` are internal. */
const isVisible = (column: string): boolean => !column.startsWith("&");

function ResultTable({
  result,
  sort: sortParameter,
}: {
  result: Result;
  sort: string | undefined;
}): VNode {
  const columns = useMemo(
    () =>
      result.columns
        .filter(isVisible)
        .map((name): Column<IndexedRow> => ({
          name,
          title: name,
          isNumber: result.rows.some((row) => isNumber(row[name])),
          value: ({ values }) => values[name],
          cell: ({ values }) => formatValue(values[name]),
        })),
    [result],
  );
  const indexed = useMemo(() => result.rows.map((values, index) => ({ index, values })), [result]);
  const sort = parseSort(sortParameter);
  const rows = useStableSort(indexed, columns, sort, keyOf, String(result.columns));
  return (
    <div class="result" style={{ "--wide": `${columns.length * 110}px` }}>
      <Table
        label="Result"
        columns={columns}
        rows={rows}
        keyOf={keyOf}
        sort={sort}
        onSort={(selected) => setParameters({ sort: formatSort(selected) })}
        empty={<EmptyState kind="filtered" message={`No ${result.noun} matches.`} />}
      />
    </div>
  );
}

function History({ onSelect }: { onSelect: (sql: string) => void }): VNode {
  const { value: all } = queries;
  return (
    <Menu id="history" title="History">
      {all.map((sql) => (
        <button key={sql} type="button" onClick={() => onSelect(sql)}>
          <code>{sql}</code>
        </button>
      ))}
      {all.length ? (
        <button type="button" class="second" onClick={clearHistory}>
          Clear history
        </button>
      ) : (
        <p class="second">Queries that you run appear here.</p>
      )}
    </Menu>
  );
}

function Psql(): VNode {
  const { value: agentInfo } = useData(agent);
  return (
    <div class="psql">
      <p class="second">
        PostgreSQL's clients see the same tables, and can also write. On{" "}
        {agentName(agentInfo) ?? "the agent's machine"}, unless its <code>--sql</code> names another
        address:
      </p>
      <Command text="psql -h 127.0.0.1 -p 7754" />
    </div>
  );
}

export const sql: Page = { title: () => "SQL", isWide: true, View };
