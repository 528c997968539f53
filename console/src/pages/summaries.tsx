// A zone's summary functions, with their current values and an editor.

import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import { api } from "../api";
import { EmptyState } from "../components/empty-state";
import { Panel } from "../components/panel";
import { useQuery, useData } from "../data";
import { isWithin } from "../fleet/model";
import { agent } from "../fleet/sources";
import { setParameters, pageUrl, type Route } from "../router";
import { Editor } from "./summaries/editor";
import { Functions, describeOrigin, functionsIn } from "./summaries/functions";
import type { Page } from "./page";
import "./summaries.css";

/** The result of a change, and the URL at which to display it. */
interface Outcome {
  url: string;
  isSuccess: boolean;
  message: string;
}

function View({
  route: {
    path,
    parameters: { name, sql },
  },
}: {
  route: Route;
}): VNode {
  const zone = `/${path.join("/")}`;
  const functionsSource = useMemo(() => functionsIn(zone), [zone]);
  const { value: functions, error } = useData(functionsSource);
  const { value: zoneData } = useQuery((signal) => api.zone(zone, signal), [zone], {
    events: ["table"],
    throttleMs: 3000,
  });
  const [outcome, setOutcome] = useState<Outcome>();
  const open = functions?.find((summary) => summary.name === name);
  const urlOf = (functionName: string | undefined): string =>
    pageUrl("summaries", path, { name: functionName });
  const attempt = async (
    action: () => Promise<unknown>,
    next: string | undefined,
    message: string,
  ): Promise<void> => {
    try {
      await action();
      await functionsSource.reload();
      setOutcome({ url: urlOf(next), isSuccess: true, message });
      setParameters({ name: next, sql: undefined });
    } catch (cause) {
      const reason = cause instanceof Error ? cause.message : String(cause);
      setOutcome({ url: urlOf(name), isSuccess: false, message: reason });
    }
  };
  return (
    <>
      <h1>
        Summaries <Breadcrumbs zone={zone} />
      </h1>
      <div class={`columns ${name === undefined ? "" : "open"}`}>
        <Panel
          class="functions"
          title="Installed"
          actions={
            <a class="button" href={pageUrl("summaries", path)}>
              New function
            </a>
          }
        >
          {functions ? (
            <Functions functions={functions} zoneData={zoneData} hrefOf={urlOf} open={name} />
          ) : error ? (
            <EmptyState kind="failed" message={error.message} />
          ) : (
            <EmptyState kind="loading" message="Functions are loading" />
          )}
        </Panel>
        <div class="one">
          {name !== undefined && (
            <a class="back" href={pageUrl("summaries", path)}>
              ← All functions
            </a>
          )}
          {name === undefined || open ? (
            <Editor
              key={urlOf(name)}
              zone={zone}
              isRegion={zoneData?.region === true}
              summary={open}
              draft={sql}
              onInstall={(installedName, text) =>
                void attempt(
                  () => install(zone, installedName, text, open === undefined),
                  installedName,
                  `${installedName} is installed. Zones have its values within seconds.`,
                )
              }
              onRemove={({ name: removedName, zone: from }) =>
                void attempt(
                  () => api.removeSummary(from ?? zone, removedName),
                  undefined,
                  `${removedName} is removed. Its values disappear within seconds.`,
                )
              }
            />
          ) : (
            functions && (
              <Panel>
                <EmptyState kind="none" message={`${zone} has no function ${name}.`} />
              </Panel>
            )
          )}
          <p role="status" class={outcome?.isSuccess ? "good" : "bad"}>
            {outcome?.url === urlOf(name) && outcome.message}
          </p>
        </div>
      </div>
    </>
  );
}

/** Installs a new function without replacing another, or an edited one with its expiry. */
async function install(zone: string, name: string, sql: string, isNew: boolean): Promise<void> {
  // The page's own list may be half a minute old.
  const existing = (await api.summaries(zone)).find((summary) => summary.name === name);
  if (isNew && existing)
    throw new Error(`${name} exists already (${describeOrigin(existing)}): choose another name.`);
  if (!isNew && !existing) throw new Error(`${name} has expired, or was removed.`);
  const left = existing?.seconds_left ?? undefined;
  await api.installSummary({ zone, name, sql, ...(left !== undefined && { seconds: left || 1 }) });
}

/** Links from the root to the local region, with the displayed zone marked. */
function Breadcrumbs({ zone }: { zone: string }): VNode {
  const { value: agentInfo } = useData(agent);
  const end = agentInfo && isWithin(agentInfo.region, zone) ? agentInfo.region : zone;
  const parts = end.split("/").filter((part) => part !== "");
  const all = [
    { label: "All regions", path: "/" },
    ...parts.map((label, index) => ({ label, path: `/${parts.slice(0, index + 1).join("/")}` })),
  ];
  return (
    <nav aria-label="Zone">
      {all.map(({ label, path }, index) => (
        <span key={path}>
          {index > 0 && " / "}
          <a
            href={pageUrl(
              "summaries",
              path.split("/").filter((part) => part !== ""),
            )}
            {...(path === zone && { "aria-current": "location" as const })}
          >
            {label}
          </a>
        </span>
      ))}
    </nav>
  );
}

export const summaries: Page = {
  title: ({ parameters: { name } }) => (name === undefined ? "Summaries" : `${name} · Summaries`),
  View,
};
