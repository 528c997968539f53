// The app shell: header, navigation, banners and dialogs.

import { Component, type ComponentChildren, type VNode } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { useData } from "../data";
import { agent } from "../fleet/sources";
import { connection } from "../live";
import { pages } from "../pages";
import { route, pageUrl, type PageName } from "../router";
import { EmptyState } from "../components/empty-state";
import { AgentMenu } from "./agent-menu";
import { DisconnectedBanner, VerdictBanners } from "./banners";
import { Shortcuts } from "./shortcuts";
import { Login } from "./login";
import { NAV_ITEMS, EXPERIMENT_ITEM, MORE_ICON } from "./navigation";
import { Search } from "./search";
import "./shell.css";

/** Pages that show the verdict and all its reasons themselves. */
const PAGES_WITH_VERDICT: ReadonlySet<PageName> = new Set(["overview", "health"]);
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
  const { value: agentInfo } = useData(agent);
  const activeRoute = route.value;
  const { View, title, isWide } = pages[activeRoute.page];
  const isDisconnected = connection.value.status === "lost";
  const pageTitle = title(activeRoute);
  useEffect(() => {
    document.title = `${pageTitle} · Spinglass`;
  }, [pageTitle]);
  const isFirst = useRef(true);
  useEffect(() => {
    // Move screen readers to the new page.
    if (!isFirst.current) main.current?.focus({ preventScroll: true });
    isFirst.current = false;
    scrollTo(0, 0);
  }, [activeRoute.page]);
  const entries = agentInfo?.experiment ? [...NAV_ITEMS, EXPERIMENT_ITEM] : NAV_ITEMS;
  const ariaCurrent = (name: string): { "aria-current"?: "page" } =>
    name === activeRoute.page ? { "aria-current": "page" } : {};
  const isInMore = !NAV_ITEMS.some((entry) => entry.icon && entry.name === activeRoute.page);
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
        <a class="brand" href={pageUrl("overview")} aria-label="Spinglass">
          {LOGO}
          <span>Spinglass</span>
        </a>
        <nav aria-label="Pages">
          {entries.map(({ name, label }) => (
            <a key={name} href={pageUrl(name)} {...ariaCurrent(name)}>
              {label}
            </a>
          ))}
        </nav>
        <Search />
        <AgentMenu />
      </header>
      {isDisconnected ? (
        <DisconnectedBanner />
      ) : (
        !PAGES_WITH_VERDICT.has(activeRoute.page) && <VerdictBanners />
      )}
      <main
        id="main"
        ref={main}
        tabIndex={-1}
        class={`page-${activeRoute.page} ${isWide ? "wide" : ""} ${isDisconnected ? "lost" : ""}`}
      >
        <ErrorBoundary key={activeRoute.page}>
          <View route={activeRoute} />
        </ErrorBoundary>
      </main>
      <nav class="tabs" aria-label="Pages">
        {entries.map(
          ({ name, label, icon }) =>
            icon && (
              <a key={name} href={pageUrl(name)} {...ariaCurrent(name)}>
                {icon}
                {label}
              </a>
            ),
        )}
        <button type="button" popovertarget="more" {...(isInMore && { "aria-current": "page" })}>
          {MORE_ICON}More
        </button>
        <div id="more" popover="auto" class="menu">
          {entries.map(
            ({ name, label, icon }) =>
              !icon && (
                <a
                  key={name}
                  href={pageUrl(name)}
                  {...ariaCurrent(name)}
                  onClick={() => document.getElementById("more")?.hidePopover()}
                >
                  {label}
                </a>
              ),
          )}
        </div>
      </nav>
      <Shortcuts />
      <Login />
    </>
  );
}

/** Confines a rendering error to its page. */
class ErrorBoundary extends Component<{ children: ComponentChildren }, { error?: Error }> {
  override componentDidCatch(error: Error): void {
    console.error(error);
    this.setState({ error });
  }

  override render(): ComponentChildren {
    const { error } = this.state;
    if (!error) return this.props.children;
    return (
      <EmptyState
        kind="failed"
        message={`This page has a fault: ${error.message}`}
        retry={() => location.reload()}
      />
    );
  }
}
