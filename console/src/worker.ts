// The entry point of the shared worker, which lives as long as any tab of the console.

import { Hub } from "./hub";

const hub = new Hub(new URL("v1/events", location.href).href);
addEventListener("connect", (event) => {
  for (const port of (event as MessageEvent).ports) hub.accept(port);
});
