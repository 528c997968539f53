// What surrounds every page: header, navigation, alarms and dialogs.

import { Component, type ComponentChildren, type VNode } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { useData } from "../data";
import { agent } from "../fleet/sources";
import { connection } from "../live";
import { pages } from "../pages";
import { route, to, type PageName } from "../router";
import { Empty } from "../components/empty";
import { AgentMenu } from "./agent-menu";
import { AlarmBar, LostBar } from "./bars";
import { Keys } from "./keys";
import { Login } from "./login";
import { ENTRIES, EXPERIMENT, MORE } from "./names";
import { Search } from "./search";
import "./shell.css";

/** Pages that list all alarms themselves. */
const LIST_ALARMS: ReadonlySet<PageName> = new Set(["overview", "health"]);
const LOGO = (
  <svg width="20" height="20" viewBox="0 0 20 20" aria-hidden="true">
    <path d="M5 1.5 9 9H1Z" />
    <path d="M15 9 11 1.5h8Z" opacity=".45" />
    <path d="M5 18.5 1 11h8Z" opacity=".45" />
    <path d="M15 11l4 7.5h-8Z" />
  </svg>
);

export function Shell(): VNode {
  const main = useRef<HTMLElement>(null);
  const { value: told } = useData(agent);
  const now = route.value;
  const { View, title, isWide } = pages[now.page];
  const isLost = connection.value.is === "lost";
  const pageTitle = title(now);
  useEffect(() => {
    document.title = `${pageTitle} · Spinglass`;
  }, [pageTitle]);
  const isFirst = useRef(true);
  useEffect(() => {
    // Readers of the screen continue at the new page.
    if (!isFirst.current) main.current?.focus({ preventScroll: true });
    isFirst.current = false;
    scrollTo(0, 0);
  }, [now.page]);
  const entries = told?.experiment ? [...ENTRIES, EXPERIMENT] : ENTRIES;
  const current = (name: string): { "aria-current"?: "page" } =>
    name === now.page ? { "aria-current": "page" } : {};
  const isInMore = !ENTRIES.some((it) => it.icon && it.name === now.page);
  return (
    <>
      <a
        class="skip"
        href="#main"
        onClick={(event) => {
          event.preventDefault();
          main.current?.focus();
        }}
      >
        Skip to the content
      </a>
      <header class="top">
        <a class="brand" href={to("overview")} aria-label="Spinglass">
          {LOGO}
          <span>Spinglass</span>
        </a>
        <nav aria-label="Pages">
          {entries.map(({ name, says }) => (
            <a key={name} href={to(name)} {...current(name)}>
              {says}
            </a>
          ))}
        </nav>
        <Search />
        <AgentMenu />
      </header>
      {isLost ? <LostBar /> : !LIST_ALARMS.has(now.page) && <AlarmBar />}
      <main
        id="main"
        ref={main}
        tabIndex={-1}
        class={`page-${now.page} ${isWide ? "wide" : ""} ${isLost ? "lost" : ""}`}
      >
        <Guard key={now.page}>
          <View route={now} />
        </Guard>
      </main>
      <nav class="tabs" aria-label="Pages">
        {entries.map(
          ({ name, says, icon }) =>
            icon && (
              <a key={name} href={to(name)} {...current(name)}>
                {icon}
                {says}
              </a>
            ),
        )}
        <button type="button" popovertarget="more" {...(isInMore && { "aria-current": "page" })}>
          {MORE}More
        </button>
        <div id="more" popover="auto" class="menu">
          {entries.map(
            ({ name, says, icon }) =>
              !icon && (
                <a
                  key={name}
                  href={to(name)}
                  {...current(name)}
                  onClick={() => document.getElementById("more")?.hidePopover()}
                >
                  {says}
                </a>
              ),
          )}
        </div>
      </nav>
      <Keys />
      <Login />
    </>
  );
}

/** Keeps a fault of one page from taking the others along. */
class Guard extends Component<{ children: ComponentChildren }, { fault?: Error }> {
  override componentDidCatch(fault: Error): void {
    console.error(fault);
    this.setState({ fault });
  }

  override render(): ComponentChildren {
    const { fault } = this.state;
    if (!fault) return this.props.children;
    return (
      <Empty
        kind="failed"
        says={`This page has a fault: ${fault.message}`}
        retry={() => location.reload()}
      />
    );
  }
}
