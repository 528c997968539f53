// Prompts for the agent's token when a write requires it.

import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { login } from "../api";

export function Login(): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const resolvePrompt = useRef<(token?: string) => void>(() => undefined);
  const [isRejected, setRejected] = useState(false);
  const [token, setToken] = useState("");
  useEffect(() => {
    login.prompt = (wasRejected) => {
      // A new prompt cancels any pending one.
      resolvePrompt.current(undefined);
      setRejected(wasRejected);
      setToken("");
      if (!dialog.current?.open) dialog.current?.showModal();
      return new Promise((resolve) => {
        resolvePrompt.current = resolve;
      });
    };
  }, []);
  const close = (enteredToken?: string): void => {
    resolvePrompt.current(enteredToken);
    dialog.current?.close();
  };
  return (
    <dialog
      id="login"
      ref={dialog}
      aria-labelledby="login-title"
      onClose={() => resolvePrompt.current(undefined)}
    >
      <form
        onSubmit={(event) => {
          event.preventDefault();
          close(token);
        }}
      >
        <h2 id="login-title">
          {isRejected
            ? "The token is no longer valid: enter the new one"
            : "This needs the agent's token"}
        </h2>
        <p class="soft">
          It is the first line of the agent's <code>--http-token</code> file. The page keeps it
          until this tab is closed.
        </p>
        <label class="named">
          Token{" "}
          <input
            id="token"
            class="field"
            type="password"
            autocomplete="off"
            required
            value={token}
            onInput={(event) => setToken(event.currentTarget.value)}
          />
        </label>
        <p class="buttons">
          <button type="button" class="button" onClick={() => close()}>
            Cancel
          </button>
          <button type="submit" class="button main">
            Use it
          </button>
        </p>
      </form>
    </dialog>
  );
}
