// Sets an attribute of the agent that serves the page.

import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { Json } from "../../api-types";
import { api } from "../../api";

/** Only for the local agent: others accept this only from their own machines. */
export function SetAttribute(): VNode {
  const [outcome, setOutcome] = useState<{ isSuccess: boolean; message: string }>();
  const submit = async (form: HTMLFormElement): Promise<void> => {
    const formData = new FormData(form);
    const [key, value] = [formData.get("name") as string, formData.get("value") as string];
    try {
      await api.setAttributes({ [key]: parseValue(value) });
      setOutcome({ isSuccess: true, message: `${key} is set` });
    } catch (error) {
      setOutcome({ isSuccess: false, message: error instanceof Error ? error.message : "failed" });
    }
  };
  return (
    <form
      class="line"
      onSubmit={(event) => {
        event.preventDefault();
        void submit(event.currentTarget);
      }}
    >
      <label class="named grow">
        Attribute <input class="field" name="name" required pattern="[a-z0-9_.]+" />
      </label>
      <label class="named grow">
        Value <input class="field" name="value" />
      </label>
      <button class="button">Set at this agent</button>
      {outcome && (
        <p role="status" class={outcome.isSuccess ? "good" : "bad"}>
          {outcome.message}
        </p>
      )}
    </form>
  );
}

/** Parses the input as JSON, falling back to a string. Empty input becomes null. */
function parseValue(input: string): Json {
  if (input === "") return null;
  try {
    return JSON.parse(input) as Json;
  } catch {
    return input;
  }
}
