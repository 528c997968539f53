// The interface that each page implements.

import type { ComponentType } from "preact";
import type { Route } from "../router";

export interface Page {
  /** For the window's title. */
  title: (route: Route) => string;
  /** Whether it takes the window's full width. */
  isWide?: boolean;
  /** The content of `main`, which has the class `page-NAME`. */
  View: ComponentType<{ route: Route }>;
}
