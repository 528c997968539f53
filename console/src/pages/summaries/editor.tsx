// The summary function editor, with a live preview of result and cost.

import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { ExplainResponse, Summary } from "../../api-types";
import { api } from "../../api";
import { CopyButton, shellQuote } from "../../components/command";
import { EmptyState } from "../../components/empty-state";
import { Meter } from "../../components/meter";
import { Panel } from "../../components/panel";
import { useQuery } from "../../data";
import { setParameters } from "../../router";
import { formatCount, pluralise } from "../../units";
import { describeOrigin, isBuiltIn } from "./functions";
import { ConfirmDialog } from "../../components/confirm-dialog";
import { Values } from "./values";

/** The template for a new function. Its input exists in both machine and zone rows. */
const DEFAULT_SQL = "SELECT SUM(nmembers) AS machines FROM zone";
/** The delay between the last keystroke and updating the preview. */
const DEBOUNCE_MS = 250;

interface Props {
  zone: string;
  /** Whether the zone's rows are machines. */
  isRegion: boolean;
  /** The function to edit; undefined for a new one. */
  summary: Summary | undefined;
  /** Draft SQL from the URL, not installed yet. */
  draft: string | undefined;
  onInstall: (name: string, sql: string) => void;
  onRemove: (summary: Summary) => void;
}

export function Editor({ zone, isRegion, summary, draft, onInstall, onRemove }: Props): VNode {
  const initialSql = summary?.sql ?? DEFAULT_SQL;
  const [sql, setSql] = useState(draft ?? initialSql);
  const [previewSql, setPreviewSql] = useState(sql);
  const [name, setName] = useState(summary?.name ?? "");
  const [isConfirming, setConfirming] = useState(false);
  const isProtected = summary !== undefined && isBuiltIn(summary);
  useEffect(() => {
    if (sql === previewSql) return;
    const timer = setTimeout(() => {
      setPreviewSql(sql);
      setParameters({ sql: sql === initialSql ? undefined : sql });
    }, DEBOUNCE_MS);
    return () => clearTimeout(timer);
  }, [sql]);
  return (
    <Panel
      title={summary?.name ?? "New function"}
      actions={summary && <span class="second">{describeOrigin(summary)}</span>}
    >
      <form
        class="inside"
        onSubmit={(event) => {
          event.preventDefault();
          onInstall(name, sql);
        }}
      >
        {!summary && (
          <label class="named">
            Name{" "}
            <input
              class="field"
              required
              placeholder="machines"
              autocomplete="off"
              spellcheck={false}
              value={name}
              onInput={(event) => setName(event.currentTarget.value)}
            />
          </label>
        )}
        <label class="named">
          SQL over the zone's rows{" "}
          <textarea
            class="field code"
            rows={4}
            readOnly={isProtected}
            spellcheck={false}
            value={sql}
            onInput={(event) => setSql(event.currentTarget.value)}
          />
        </label>
        <Preview zone={zone} isRegion={isRegion} sql={previewSql} />
        {isProtected ? (
          <p class="second">It is built in. The agents depend on it, so it cannot be changed.</p>
        ) : (
          <p class="buttons">
            <button class="button main">
              {zone === "/" ? "Install everywhere" : `Install in ${zone} and below`}
            </button>
            {summary && (
              <button type="button" class="button" onClick={() => setConfirming(true)}>
                Remove…
              </button>
            )}
            {name !== "" && (
              <CopyButton
                text={command(name, sql, zone, summary?.seconds_left ?? null)}
                label="Copy as command"
              />
            )}
          </p>
        )}
      </form>
      {isConfirming && summary && (
        <ConfirmDialog
          title={`Remove ${summary.name}?`}
          confirmLabel="Remove it"
          cancelLabel="Keep it"
          onCancel={() => setConfirming(false)}
          onConfirm={() => {
            setConfirming(false);
            onRemove(summary);
          }}
        >
          {summary.zone === "/" ? "All zones" : `${summary.zone ?? ""} and the zones below it`} lose
          its values.
        </ConfirmDialog>
      )}
    </Panel>
  );
}

/** Builds the command that installs a function. */
function command(name: string, sql: string, zone: string, seconds: number | null): string {
  const options = `${zone === "/" ? "" : ` --zone ${zone}`}${seconds === null ? "" : ` --for ${seconds}s`}`;
  return `spinglass summary install ${shellQuote(name)} ${shellQuote(sql)}${options}`;
}

/** The function's result and cost. Keeps the last valid result while the SQL is invalid. */
function Preview({ zone, isRegion, sql }: { zone: string; isRegion: boolean; sql: string }): VNode {
  const { value, error } = useQuery((signal) => api.explain(zone, sql, signal), [zone, sql], {
    events: ["table"],
    throttleMs: 5000,
  });
  const last = useRef<ExplainResponse | undefined>(undefined);
  if (value) last.current = value;
  const { current: result } = last;
  return (
    <div class="trial">
      <p role="status" class="bad">
        {error?.message}
      </p>
      {result ? (
        <>
          <h3>
            {error ? "Before, on" : "On"} the{" "}
            {pluralise(result.rows, isRegion ? "machine" : "zone")}
            {zone === "/" ? " at the top" : ` of ${zone}`}
          </h3>
          <Values names={result.outputs} values={result.yields} />
          {!isRegion
            && result.outputs.every((output) => (result.yields[output] ?? null) === null) && (
              <p class="second">
                These zones do not have its inputs yet. Once it is installed, each zone gets a value
                from those below it.
              </p>
            )}
          {result.errors.map((item) => (
            <p key={item} class="bad">
              {item}
            </p>
          ))}
          <h3>Cost</h3>
          <dl class="cost">
            <Cost title="Steps" value={result.steps} max={result.steps_max} />
            <Cost title="Bytes" value={result.bytes} max={result.bytes_max} />
          </dl>
        </>
      ) : (
        !error && <EmptyState kind="loading" message="The result is loading" />
      )}
    </div>
  );
}

function Cost({ title, value, max }: { title: string; value: number; max: number }): VNode {
  return (
    <div>
      <dt>{title}</dt>
      <dd>
        <Meter value={value} max={max} />
        <span>
          {formatCount(value)} of {formatCount(max)}
        </span>
      </dd>
    </div>
  );
}
