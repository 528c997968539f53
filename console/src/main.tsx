// The console's entry point.

import "./styles/tokens.css";
import "./styles/base.css";
import { render } from "preact";
import { prefetch } from "./fleet/sources";
import * as live from "./live";
import * as now from "./now";
import * as router from "./router";
import { Shell } from "./shell/shell";
import * as theme from "./theme";

const prefetched = prefetch();
theme.start();
now.start();
router.start();
live.start();
// A double click acts once. Its second click would repeat the action, or hit the next row's button.
addEventListener(
  "click",
  (event) => {
    if (event.detail < 2 || !(event.target as Element).closest("button.button")) return;
    event.preventDefault();
    event.stopPropagation();
  },
  { capture: true },
);
const root = document.getElementById("page");
// Waiting for the data saves a second render.
if (root) void prefetched.then(() => render(<Shell />, root));
