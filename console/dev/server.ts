// Serves the page with a simulated agent, on loopback only: `npm run dev -- --machines 1000`.
//
//   --port N       the port; 0 takes a free one. 8800 by default
//   --machines N   1 to 20,000; 5 by default. From 13 on they are in up to 30 regions, and some have
//                  faults
//   --calm         no random events
//   --token TEXT   writes require this token
//   --experiment   there is an experiment, as in `spinglass demo --console`
//   --built        the page as it is in the agent's sources, not one built from `src` at each reload
//   --build-once   the page is built from `src` only at its first request
//
// Tests inject events by POST: /dev/fail/NAME, /dev/back/NAME, /dev/restart/NAME, /dev/join,
// /dev/alarm, /dev/calm, /dev/still (freezes loads), and /dev/silent, after which the agent
// does not answer until /dev/answer. /dev/store/AVAILABILITY sets the state of the store,
// /dev/outage/SERVICE fails all instances of a service, and /dev/unnamed/HOST adds a machine
// without a name. /dev/deliver/TOPIC sends the updates in its body to the topic's subscribers.
// /dev/stall/PATTERN leaves requests whose path matches unanswered, until /dev/answer.

import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { type MockResponse, SimulatedAgent } from "./agent";
import { OUT_DIR, buildPage } from "../tools/page.js";

const { values: options } = parseArgs({
  options: {
    port: { type: "string", default: "8800" },
    machines: { type: "string", default: "5" },
    token: { type: "string" },
    calm: { type: "boolean", default: false },
    experiment: { type: "boolean", default: false },
    built: { type: "boolean", default: false },
    "build-once": { type: "boolean", default: false },
  },
});
const machines = Number(options.machines);
if (!(machines >= 1 && machines <= 20_000)) throw new Error("--machines is between 1 and 20,000");

/** As strict as the agent's policy, and also forbids inline styles, which the page does not use. */
const CONTENT_SECURITY_POLICY =
  "default-src 'none'; script-src 'self' 'sha256-aeYx85mVCNrXH5e4wvlGrh2WclmPOJlfFHEvtnE/2ls='; "
  + "style-src 'self'; img-src data:; connect-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'";
const FILES: Readonly<Record<string, [string, string]>> = {
  "/": ["index.html", "text/html; charset=utf-8"],
  "/console.css": ["console.css", "text/css; charset=utf-8"],
  "/console-worker.js": ["console-worker.js", "text/javascript; charset=utf-8"],
  "/console.js": ["console.js", "text/javascript; charset=utf-8"],
};
const BODY_MAX = 1 << 20;
const RANDOM_EVENT_INTERVAL_S = 20;

const agent = new SimulatedAgent({
  machines,
  token: options.token,
  experiment: options.experiment,
});
let isCalm = options.calm;
let isSilent = false;
let stalledPaths: RegExp | undefined;
let page: Promise<Map<string, string>> | undefined;

async function readAsset(name: string): Promise<string> {
  if (options.built) return readFileSync(join(OUT_DIR, name), "utf8");
  // A reload requests index.html first, so all files come from the same build.
  if (!page || (name === "index.html" && !options["build-once"])) page = buildPage();
  return (await page).get(name) ?? "";
}

/** Injects an event for a test. Returns false if the action or its target is invalid. */
function injectEvent(action: string, name: string, body: string): boolean {
  switch (action) {
    case "fail":
      return agent.fleet.fail(name);
    case "back":
      return agent.fleet.recover(name);
    case "restart":
      return agent.fleet.restart(name);
    case "join":
      agent.fleet.join(agent.fleet.own.zone);
      return true;
    case "alarm":
      agent.fleet.setAlarm(agent.fleet.alarms.length === 0);
      return true;
    case "store":
      return agent.store.setAvailability(name);
    case "outage":
      agent.failingService = name;
      return true;
    case "unnamed":
      agent.fleet.joinUnnamed(name);
      return true;
    case "deliver":
      return agent.deliver(name, JSON.parse(body) as object[]);
    case "calm":
      isCalm = true;
      return true;
    case "still":
      agent.fleet.isLoadFrozen = true;
      return true;
    case "silent":
      isSilent = true;
      // Send the response to this request first.
      setImmediate(() => server.closeAllConnections());
      return true;
    case "stall":
      stalledPaths = new RegExp(decodeURIComponent(name));
      return true;
    case "answer":
      stalledPaths = undefined;
      isSilent = false;
      return true;
    default:
      return false;
  }
}

function send(response: ServerResponse, reply: MockResponse): void {
  if ("open" in reply) {
    response.writeHead(200, { "Content-Type": "text/event-stream", "Cache-Control": "no-cache" });
    response.write(":\n\n");
    const stop = reply.open(({ kind, data }) => {
      const lines = data
        .split("\n")
        .map((line) => `data: ${line}\n`)
        .join("");
      response.write(`${kind === undefined ? "" : `event: ${kind}\n`}${lines}\n`);
    });
    response.on("close", stop);
    return;
  }
  const { status, json, text } = reply;
  const type =
    json === undefined
      ? "text/plain"
      : status < 400
        ? "application/json"
        : "application/problem+json";
  response.writeHead(status, { "Content-Type": type });
  response.end(json === undefined ? text : JSON.stringify(json));
}

async function serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
  if (isSilent && request.url !== "/dev/answer") {
    request.socket.destroy();
    return;
  }
  const { pathname: path, searchParams: query } = new URL(request.url ?? "/", "http://localhost");
  const method = request.method ?? "GET";
  const [name, type] = FILES[path] ?? [];
  if (method === "GET" && name !== undefined) {
    const text = await readAsset(name);
    response.writeHead(200, {
      "Content-Type": type,
      "Content-Security-Policy": CONTENT_SECURITY_POLICY,
      "Cache-Control": "no-cache",
    });
    response.end(text);
    return;
  }
  let body = "";
  for await (const part of request.setEncoding("utf8")) {
    body += part as string;
    if (body.length > BODY_MAX) {
      send(response, { status: 413, text: "too long" });
      return;
    }
  }
  const [, action, target] = /^\/dev\/([a-z]+)(?:\/(.+))?$/.exec(path) ?? [];
  if (method === "POST" && action !== undefined) {
    const isDone = injectEvent(action, target ?? "", body);
    send(response, isDone ? { status: 204 } : { status: 404, text: "this can't happen\n" });
    return;
  }
  if (stalledPaths?.test(path)) return;
  const headers = Object.fromEntries(
    Object.entries(request.headers).map(([header, value]) => [header, value?.toString()]),
  );
  send(response, agent.handle({ method, path, query, headers, body }));
}

const server = createServer((request, response) => {
  serve(request, response).catch((error: unknown) => {
    console.error(error);
    if (!response.headersSent) response.writeHead(500);
    response.end(String(error));
  });
});
server.listen(Number(options.port), "127.0.0.1", () => {
  const address = server.address();
  console.log(`http://127.0.0.1:${typeof address === "object" ? (address?.port ?? 0) : 0}/`);
});
let seconds = 0;
setInterval(() => {
  agent.tick();
  if (++seconds % RANDOM_EVENT_INTERVAL_S === 0 && !isCalm) agent.fleet.injectRandomEvent();
}, 1000);
