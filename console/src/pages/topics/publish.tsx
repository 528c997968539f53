// A form that publishes a message.

import { exactTimeFormat } from "../../formats";
import type { VNode } from "preact";
import { useRef, useState } from "preact/hooks";
import { api } from "../../api";
import { parseHeaders } from "./headers";

interface Props {
  /** The topic; without one the form asks for it. */
  topic?: string | undefined;
  onDone?: (topic: string) => void;
}

/** Maximum number of retained packets per sender. */
const KEEP_MAX = 4096;

export function Publish({ topic, onDone }: Props): VNode {
  const [outcome, setOutcome] = useState<{ isSuccess: boolean; message: string }>();
  const isBusy = useRef(false);
  const text = useRef<HTMLTextAreaElement>(null);
  const publish = async (form: HTMLFormElement): Promise<void> => {
    if (isBusy.current) return;
    isBusy.current = true;
    const formData = new FormData(form);
    const field = (name: string): string => formData.get(name) as string;
    const [target, keep] = [topic ?? field("topic"), field("keep")];
    try {
      await api.publish(target, field("text"), {
        headers: parseHeaders(field("headers")),
        ...(keep !== "" && { keep: Number(keep) }),
      });
      // An empty field cannot be sent again by accident. What was typed meanwhile stays.
      if (text.current?.value === field("text")) text.current.value = "";
      setOutcome({
        isSuccess: true,
        message: `Published on ${target} at ${exactTimeFormat().format(new Date())}.`,
      });
      onDone?.(target);
    } catch (error) {
      setOutcome({
        isSuccess: false,
        message: error instanceof Error ? error.message : "It failed.",
      });
    } finally {
      isBusy.current = false;
    }
  };
  return (
    <form
      class="publish"
      onSubmit={(event) => {
        event.preventDefault();
        void publish(event.currentTarget);
      }}
    >
      {topic === undefined && (
        <label class="named">
          Topic <input class="field" name="topic" required placeholder="news" autocomplete="off" />
        </label>
      )}
      <label class="named">
        Message{" "}
        <textarea
          ref={text}
          class="field code"
          name="text"
          rows={2}
          required
          onKeyDown={(event) => {
            if ((event.ctrlKey || event.metaKey) && event.key === "Enter")
              event.currentTarget.form?.requestSubmit();
          }}
        />
      </label>
      <div class="line">
        <label class="named grow">
          Headers{" "}
          <input
            class="field code"
            name="headers"
            placeholder="price=12.5 symbol=IBM"
            spellcheck={false}
            autocomplete="off"
          />
        </label>
        <label
          class="named"
          title="Later subscribers get them first. Without a number nothing changes."
        >
          Retain the last{" "}
          <input
            class="field"
            name="keep"
            type="number"
            min={0}
            max={KEEP_MAX}
            placeholder="unchanged"
          />
        </label>
        <button class="button main">Publish</button>
      </div>
      <p role="status" class={outcome?.isSuccess === false ? "bad" : "second"}>
        {outcome?.message}
      </p>
    </form>
  );
}
