// Search from anywhere: machines, regions, services, topics and pages.

import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { SEARCH_ICON } from "../components/icons";
import type { Topic } from "../api-types";
import { StatusIcon } from "../components/status-icon";
import { useData } from "../data";
import { isInternal } from "../fleet/names";
import { allTopics, fleetServices, topics, useFleet } from "../fleet/sources";
import { navigate, pageUrl } from "../router";
import { type Hit, searchLocal, searchMachines } from "./find";

const NO_TOPICS: Topic[] = [];
/** The delay between the last keystroke and querying other agents. */
const DEBOUNCE_MS = 200;

export function Search(): VNode {
  const field = useRef<HTMLInputElement>(null);
  const containerRef = useRef<HTMLDivElement>(null);
  const [text, setText] = useState("");
  const [isOpen, setOpen] = useState(false);
  const [selected, setSelected] = useState(0);
  const [hits, setHits] = useState<Hit[]>([]);
  /** The text for which `hits` were found. */
  const resolvedQuery = useRef("");
  /** Whether Enter was pressed before the results arrived. */
  const isEnterPending = useRef(false);
  // A layout effect, so that shortcuts work from the first paint.
  useLayoutEffect(() => {
    const handleShortcut = (event: KeyboardEvent): void => {
      const isCtrlK = event.key.toLowerCase() === "k" && (event.ctrlKey || event.metaKey);
      const isSlash =
        event.key === "/"
        && !(
          event.target instanceof HTMLElement && event.target.matches("input, textarea, select")
        );
      if ((!isCtrlK && !isSlash) || document.querySelector("dialog[open]")) return;
      event.preventDefault();
      setOpen(true);
      field.current?.select();
      // On phones the field must be rendered first.
      if (document.activeElement !== field.current)
        requestAnimationFrame(() => field.current?.select());
    };
    addEventListener("keydown", handleShortcut);
    return () => removeEventListener("keydown", handleShortcut);
  }, []);
  const close = (): void => {
    setOpen(false);
    field.current?.blur();
  };
  const open = (hit: Hit | undefined): void => {
    if (!hit) return;
    setText("");
    close();
    navigate(hit.href);
  };
  const handleResults = (all: Hit[]): void => {
    setHits(all);
    resolvedQuery.current = text.trim();
    if (isEnterPending.current) open(all[0]);
    isEnterPending.current = false;
  };
  const handleKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step !== undefined) setSelected((selected + step + hits.length) % Math.max(1, hits.length));
    else if (event.key === "Enter" && resolvedQuery.current === text.trim()) open(hits[selected]);
    else if (event.key === "Enter") isEnterPending.current = true;
    else if (event.key === "Escape") close();
    else return;
    event.preventDefault();
  };
  const showsResults = isOpen && text.trim() !== "";
  return (
    <div ref={containerRef} class={`search ${isOpen ? "open" : ""}`} role="search">
      <button
        type="button"
        class="opens"
        aria-label="Search"
        onClick={() => {
          // Phones open the keyboard only if the field is focused synchronously, which requires it
          // to be visible.
          containerRef.current?.classList.add("open");
          field.current?.focus();
        }}
      >
        {SEARCH_ICON}
      </button>
      <div class="box">
        {SEARCH_ICON}
        <input
          ref={field}
          type="text"
          role="combobox"
          placeholder="Search machines, services, topics"
          value={text}
          aria-label="Search machines, regions, services and topics"
          aria-expanded={showsResults}
          aria-controls="hits"
          aria-autocomplete="list"
          {...(showsResults && hits[selected] && { "aria-activedescendant": `hit-${selected}` })}
          autocomplete="off"
          spellcheck={false}
          onFocus={() => setOpen(true)}
          onBlur={() => setOpen(false)}
          onKeyDown={handleKeyDown}
          onInput={(event) => {
            setText(event.currentTarget.value);
            setSelected(0);
            isEnterPending.current = false;
          }}
        />
        <kbd aria-hidden="true">/</kbd>
        <button type="button" class="closes" onClick={close}>
          Cancel
        </button>
      </div>
      {showsResults && (
        <Hits
          text={text.trim()}
          hits={hits}
          selected={selected}
          onResults={handleResults}
          onOpen={open}
        />
      )}
    </div>
  );
}

interface HitsProps {
  text: string;
  hits: readonly Hit[];
  selected: number;
  onResults: (hits: Hit[]) => void;
  onOpen: (hit: Hit) => void;
}

function Hits({ text, hits, selected, onResults, onOpen }: HitsProps): VNode {
  const fleet = useFleet();
  const { value: topicList = NO_TOPICS } = useData(isInternal(text) ? allTopics : topics);
  const { value: services } = useData(fleetServices);
  const [remote, setRemote] = useState<{ text: string; hits: Hit[] }>({ text: "", hits: [] });
  useEffect(() => {
    // A large fleet is only partly loaded.
    const controller = new AbortController();
    const timer = setTimeout(
      () =>
        void searchMachines(text, controller.signal)
          .then((results) => setRemote({ text, hits: results }))
          .catch(() => undefined),
      DEBOUNCE_MS,
    );
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }, [text]);
  useEffect(() => {
    const local = searchLocal(text, fleet, topicList, services ?? []);
    const all: Hit = {
      category: "Machines",
      label: `Search all machines for “${text}”`,
      href: pageUrl("machines", [], { q: text }),
    };
    onResults([...merge(local, remote.text === text ? remote.hits : []), all]);
  }, [text, fleet, topicList, services, remote]);
  return (
    <div class="hits" id="hits" role="listbox" aria-label="Found">
      {hits.map((hit, index) => (
        <div
          key={hit.href}
          id={`hit-${index}`}
          role="option"
          aria-selected={index === selected}
          // Keep the focus in the field, or blur would close the list before the click.
          onPointerDown={(event) => event.preventDefault()}
          onClick={() => onOpen(hit)}
        >
          {hit.state && <StatusIcon kind={hit.state} label={hit.state} />}
          <span class="cut" title={hit.label}>
            {hit.label}
          </span>
          {hit.detail !== undefined && <span class="second cut">{hit.detail}</span>}
          <small>{hits[index - 1]?.category === hit.category ? "" : hit.category}</small>
        </div>
      ))}
    </div>
  );
}

/** Adds remote machine hits, up to the limit per category. */
function merge(local: readonly Hit[], remote: readonly Hit[]): Hit[] {
  const isNew = (hit: Hit): boolean => !local.some((candidate) => candidate.href === hit.href);
  const machines = [
    ...local.filter((hit) => hit.category === "Machines"),
    ...remote.filter(isNew),
  ].slice(0, 5);
  return [...machines, ...local.filter((hit) => hit.category !== "Machines")];
}
