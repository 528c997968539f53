// Search from anywhere: machines, regions, services, topics and pages.

import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { GLASS } from "../components/icons";
import type { Topic } from "../answers";
import { StateMark } from "../components/mark";
import { useData } from "../data";
import { isInternal } from "../fleet/names";
import { allTopics, fleetServices, topics, useFleet } from "../fleet/sources";
import { go, to } from "../router";
import { type Hit, findHere, findMachines } from "./find";

const NO_TOPICS: Topic[] = [];
/** Typing pauses for this long before other agents are asked. */
const PAUSE_MS = 200;

export function Search(): VNode {
  const field = useRef<HTMLInputElement>(null);
  const place = useRef<HTMLDivElement>(null);
  const [text, setText] = useState("");
  const [isOpen, setOpen] = useState(false);
  const [chosen, choose] = useState(0);
  const [hits, setHits] = useState<Hit[]>([]);
  /** The text for which `hits` were found. */
  const answered = useRef("");
  /** Whether Enter was pressed before its text had hits. */
  const isEntered = useRef(false);
  // Keys work as soon as the page is in sight.
  useLayoutEffect(() => {
    const down = (event: KeyboardEvent): void => {
      const isAnywhere = event.key.toLowerCase() === "k" && (event.ctrlKey || event.metaKey);
      const isFree =
        event.key === "/"
        && !(
          event.target instanceof HTMLElement && event.target.matches("input, textarea, select")
        );
      if ((!isAnywhere && !isFree) || document.querySelector("dialog[open]")) return;
      event.preventDefault();
      setOpen(true);
      field.current?.select();
      // On phones the field appears first.
      if (document.activeElement !== field.current)
        requestAnimationFrame(() => field.current?.select());
    };
    addEventListener("keydown", down);
    return () => removeEventListener("keydown", down);
  }, []);
  const close = (): void => {
    setOpen(false);
    field.current?.blur();
  };
  const open = (hit: Hit | undefined): void => {
    if (!hit) return;
    setText("");
    close();
    go(hit.href);
  };
  const found = (all: Hit[]): void => {
    setHits(all);
    answered.current = text.trim();
    if (isEntered.current) open(all[0]);
    isEntered.current = false;
  };
  const pressed = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step !== undefined) choose((chosen + step + hits.length) % Math.max(1, hits.length));
    else if (event.key === "Enter" && answered.current === text.trim()) open(hits[chosen]);
    else if (event.key === "Enter") isEntered.current = true;
    else if (event.key === "Escape") close();
    else return;
    event.preventDefault();
  };
  const isListed = isOpen && text.trim() !== "";
  return (
    <div ref={place} class={`search ${isOpen ? "open" : ""}`} role="search">
      <button
        type="button"
        class="opens"
        aria-label="Search"
        onClick={() => {
          // Phones open their keyboard only for a field that gets the focus at once, and the field
          // must be in sight for that.
          place.current?.classList.add("open");
          field.current?.focus();
        }}
      >
        {GLASS}
      </button>
      <div class="box">
        {GLASS}
        <input
          ref={field}
          type="text"
          role="combobox"
          placeholder="Search machines, services, topics"
          value={text}
          aria-label="Search machines, regions, services and topics"
          aria-expanded={isListed}
          aria-controls="hits"
          aria-autocomplete="list"
          {...(isListed && hits[chosen] && { "aria-activedescendant": `hit-${chosen}` })}
          autocomplete="off"
          spellcheck={false}
          onFocus={() => setOpen(true)}
          onBlur={() => setOpen(false)}
          onKeyDown={pressed}
          onInput={(event) => {
            setText(event.currentTarget.value);
            choose(0);
            isEntered.current = false;
          }}
        />
        <kbd aria-hidden="true">/</kbd>
        <button type="button" class="closes" onClick={close}>
          Cancel
        </button>
      </div>
      {isListed && (
        <Hits text={text.trim()} hits={hits} chosen={chosen} onFound={found} onOpen={open} />
      )}
    </div>
  );
}

interface HitsProps {
  text: string;
  hits: readonly Hit[];
  chosen: number;
  onFound: (hits: Hit[]) => void;
  onOpen: (hit: Hit) => void;
}

function Hits({ text, hits, chosen, onFound, onOpen }: HitsProps): VNode {
  const fleet = useFleet();
  const { value: known = NO_TOPICS } = useData(isInternal(text) ? allTopics : topics);
  const { value: services } = useData(fleetServices);
  const [farther, setFarther] = useState<{ text: string; hits: Hit[] }>({ text: "", hits: [] });
  useEffect(() => {
    // Only a part of a large fleet is here.
    const stop = new AbortController();
    const timer = setTimeout(
      () =>
        void findMachines(text, stop.signal)
          .then((found) => setFarther({ text, hits: found }))
          .catch(() => undefined),
      PAUSE_MS,
    );
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [text]);
  useEffect(() => {
    const here = findHere(text, fleet, known, services ?? []);
    const all: Hit = {
      title: "Machines",
      says: `Search all machines for “${text}”`,
      href: to("machines", [], { q: text }),
    };
    onFound([...merge(here, farther.text === text ? farther.hits : []), all]);
  }, [text, fleet, known, services, farther]);
  return (
    <div class="hits" id="hits" role="listbox" aria-label="Found">
      {hits.map((hit, at) => (
        <div
          key={hit.href}
          id={`hit-${at}`}
          role="option"
          aria-selected={at === chosen}
          // The field keeps the focus, or the list would close first.
          onPointerDown={(event) => event.preventDefault()}
          onClick={() => onOpen(hit)}
        >
          {hit.state && <StateMark kind={hit.state} label={hit.state} />}
          <span class="cut">{hit.says}</span>
          {hit.where !== undefined && <span class="second cut">{hit.where}</span>}
          <small>{hits[at - 1]?.title === hit.title ? "" : hit.title}</small>
        </div>
      ))}
    </div>
  );
}

/** Adds machines that only other agents know, up to the usual number. */
function merge(here: readonly Hit[], farther: readonly Hit[]): Hit[] {
  const isNew = (hit: Hit): boolean => !here.some((it) => it.href === hit.href);
  const machines = [
    ...here.filter((it) => it.title === "Machines"),
    ...farther.filter(isNew),
  ].slice(0, 5);
  return [...machines, ...here.filter((it) => it.title !== "Machines")];
}
