// All pages, by route name.

import type { PageName } from "../router";
import { bans } from "./bans";
import { experiment } from "./experiment";
import { health } from "./health";
import { items } from "./items";
import { machines } from "./machines";
import { mqtt } from "./mqtt";
import { overview } from "./overview";
import type { Page } from "./page";
import { services } from "./services";
import { sql } from "./sql";
import { store } from "./store";
import { summaries } from "./summaries";
import { topics } from "./topics";

export const pages: Readonly<Record<PageName, Page>> = {
  overview,
  machines,
  topics,
  services,
  store,
  items,
  mqtt,
  bans,
  sql,
  summaries,
  health,
  experiment,
};
