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
const root = document.getElementById("page");
// Waiting for the data saves a second render.
if (root) void prefetched.then(() => render(<Shell />, root));
