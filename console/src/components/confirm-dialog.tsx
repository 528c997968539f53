// A confirmation dialog for irreversible actions.

import type { ComponentChildren, VNode } from "preact";
import { useEffect, useRef } from "preact/hooks";

interface Props {
  title: string;
  confirmLabel: string;
  cancelLabel: string;
  onConfirm: () => void;
  onCancel: () => void;
  /** The consequences of confirming. */
  children: ComponentChildren;
}

/** Opens on mount. */
export function ConfirmDialog({
  title,
  confirmLabel,
  cancelLabel,
  onConfirm,
  onCancel,
  children,
}: Props): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog ref={dialog} aria-labelledby="question" onClose={onCancel}>
      <h2 id="question">{title}</h2>
      <p class="soft">{children}</p>
      <p class="buttons">
        <button type="button" class="button" onClick={onCancel}>
          {cancelLabel}
        </button>
        <button type="button" class="button grave" onClick={onConfirm}>
          {confirmLabel}
        </button>
      </p>
    </dialog>
  );
}
