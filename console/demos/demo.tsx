// Shared by the example pages: a polling hook, and a layout with a status headline.

import "../src/styles/tokens.css";
import "../src/styles/base.css";
import type { ComponentChildren, VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { StatusIcon } from "../src/components/status-icon";
import "./demo.css";

const POLL_MS = 500;

/** Polls a path for JSON. Returns undefined while the example is unreachable. */
export function usePolling(path: string): unknown {
  const [state, setState] = useState<unknown>(undefined);
  useEffect(() => {
    let isActive = true;
    const poll = async (): Promise<void> => {
      const body: unknown = await fetch(path)
        .then((response) => response.json())
        .catch(() => undefined);
      if (!isActive) return;
      setState(body);
      setTimeout(() => void poll(), POLL_MS);
    };
    void poll();
    return () => {
      isActive = false;
    };
  }, [path]);
  return state;
}

interface Props {
  headline: string;
  isHealthy: boolean;
  children?: ComponentChildren;
}

export function Demo({ headline, isHealthy, children }: Props): VNode {
  return (
    <main class="page-demo">
      <h1>
        <StatusIcon kind={isHealthy ? "well" : "doubtful"} size={24} /> {headline}
      </h1>
      {children}
    </main>
  );
}

export const WAITING = <Demo headline="Waiting for the example to answer" isHealthy={false} />;
