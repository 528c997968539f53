// Sets an attribute of the agent that serves the page.

import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { api } from "../../api";
import { parseValue } from "../../values";

/** Only for the local agent: others accept this only from their own machines. */
export function SetAttribute(): VNode {
  const [outcome, setOutcome] = useState<{ isSuccess: boolean; message: string }>();
  const submit = async (form: HTMLFormElement): Promise<void> => {
    const formData = new FormData(form);
    const [key, value] = [formData.get("name") as string, formData.get("value") as string];
    try {
      const parsed = value === "" ? null : parseValue(value);
      await api.setAttributes({ [key]: parsed });
      setOutcome({ isSuccess: true, message: `${key} is ${parsed === null ? "removed" : "set"}` });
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
