// Renders text with links and inline code.

import { Fragment, type VNode } from "preact";
import type { Text } from "../text";

export function RichText({ text }: { text: Text }): VNode {
  return (
    <>
      {text.map((segment, index) =>
        typeof segment === "string" ? (
          <Fragment key={index}>{segment}</Fragment>
        ) : "code" in segment ? (
          <code key={index}>{segment.code}</code>
        ) : (
          <a key={index} href={segment.href}>
            {segment.text}
          </a>
        ),
      )}
    </>
  );
}
