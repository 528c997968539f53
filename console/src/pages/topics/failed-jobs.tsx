// A queue group's failed list, with buttons that retry and discard its jobs.

import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { Affected, FailedJob } from "../../api-types";
import { api } from "../../api";
import { ConfirmDialog } from "../../components/confirm-dialog";
import { Table, type Column } from "../../components/table";
import { useQuery } from "../../data";
import { formatCount, pluralise } from "../../units";

const payloadOf = ({ text, hex, truncated }: FailedJob): string =>
  `${text ?? hex ?? ""}${truncated ? "…" : ""}`;

export function FailedJobs({ group }: { group: string }): VNode {
  const [outcome, setOutcome] = useState<{ isSuccess: boolean; message: string }>();
  // The job whose discarding awaits a confirmation; without an id, all of them.
  const [discarding, setDiscarding] = useState<{ id?: string }>();
  const { value } = useQuery((signal) => api.failedJobs(group, signal), [group, outcome], {
    intervalMs: 5000,
  });
  const act = async (verb: string, action: Promise<Affected>): Promise<void> => {
    try {
      const { jobs, complete } = await action;
      const missing = complete ? "" : " Some members have not answered.";
      setOutcome({ isSuccess: complete, message: `${verb} ${pluralise(jobs, "job")}.${missing}` });
    } catch (error) {
      setOutcome({
        isSuccess: false,
        message: error instanceof Error ? error.message : "It failed.",
      });
    }
  };
  const buttons = (id?: string): VNode => (
    <span class="buttons">
      <button
        type="button"
        class="button"
        onClick={() => void act("Retried", api.retryJobs(group, id))}
      >
        {id ? "Retry" : "Retry all"}
      </button>{" "}
      <button type="button" class="button" onClick={() => setDiscarding(id ? { id } : {})}>
        {id ? "Discard…" : "Discard all…"}
      </button>
    </span>
  );
  const columns: readonly Column<FailedJob>[] = [
    {
      name: "payload",
      title: `Failed in ${group}`,
      width: "2fr",
      narrow: "first",
      cell: payloadOf,
    },
    { name: "reason", title: "Reason", width: "3fr", cell: ({ reason }) => reason },
    {
      name: "attempts",
      title: "Attempts",
      width: "70px",
      isNumber: true,
      cell: ({ attempts }) => formatCount(attempts),
    },
    {
      name: "actions",
      title: "Actions",
      width: "190px",
      narrow: "end",
      cell: ({ id }) => buttons(id),
    },
  ];
  return (
    <section aria-label={`The failed list of ${group}`}>
      <Table
        label={`Failed jobs of ${group}`}
        columns={columns}
        rows={value?.jobs ?? []}
        keyOf={({ from, id }) => `${from} ${id}`}
        empty={<></>}
      />
      <p>{buttons()}</p>
      <p role="status" class={outcome?.isSuccess === false ? "bad" : "second"}>
        {outcome?.message}
      </p>
      {discarding && (
        <ConfirmDialog
          title={discarding.id ? "Discard this job?" : `Discard all failed jobs of ${group}?`}
          confirmLabel="Discard"
          cancelLabel="Keep"
          onCancel={() => setDiscarding(undefined)}
          onConfirm={() => {
            setDiscarding(undefined);
            void act("Discarded", api.discardJobs(group, discarding.id));
          }}
        >
          A discarded job cannot be brought back.
        </ConfirmDialog>
      )}
    </section>
  );
}
