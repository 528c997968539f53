// Parts that the pages of the examples share: polling, and a frame with a verdict.

import "../src/styles/tokens.css";
import "../src/styles/base.css";
import type { ComponentChildren, VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { StateMark } from "../src/components/mark";
import "./demo.css";

const POLL_MS = 500;

/** The latest JSON at a path, or nothing while the example does not answer. */
export function usePolled(path: string): unknown {
  const [state, setState] = useState<unknown>(undefined);
  useEffect(() => {
    let isCurrent = true;
    const poll = async (): Promise<void> => {
      const answer: unknown = await fetch(path)
        .then((response) => response.json())
        .catch(() => undefined);
      if (!isCurrent) return;
      setState(answer);
      setTimeout(() => void poll(), POLL_MS);
    };
    void poll();
    return () => {
      isCurrent = false;
    };
  }, [path]);
  return state;
}

interface Props {
  verdict: string;
  isWell: boolean;
  children?: ComponentChildren;
}

export function Demo({ verdict, isWell, children }: Props): VNode {
  return (
    <main class="page-demo">
      <h1>
        <StateMark kind={isWell ? "well" : "doubtful"} size={24} /> {verdict}
      </h1>
      {children}
    </main>
  );
}

export const WAITING = <Demo verdict="Waiting for the example to answer" isWell={false} />;
