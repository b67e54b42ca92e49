/**
 * `/_nodes/hot_threads`, which measures the threads of this master, and `/_nodes/usage` and
 * `/_nodes/reload_secure_settings`, which exist only for compatibility with OpenSearch.
 */
import { setTimeout as sleep } from "node:timers/promises";

import { isJsonObject } from "../../../../common/base/canonical-json.js";
import { keysOf } from "../../../../common/base/large-json.js";
import { invalidNumber, RestError } from "../../../../common/rest/errors.js";
import { threadTimes } from "../responses/machine-stats.js";
import { namedMetrics } from "../requests/metric-selection.js";
import { listedNodes, selectNodes, type ListedNode } from "../responses/node-list.js";
import { durationMsOf, type Query } from "../../../../common/rest/parameters.js";
import { PlainText, readRoute, type ApiRoute } from "../../rest/route.js";
import {
  count,
  object,
  open,
  optionalBody,
  plainText,
  responseBody,
  text,
} from "../../rest/schema.js";
import { nodesResponse, nodesSchema } from "./nodes.js";

/** Maximum `interval` of `hot_threads`, so that the client does not time out. */
const intervalMsMax = 5_000;
const threadTypes: readonly string[] = ["cpu", "wait", "block"];

export const nodeActionRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: [
      "/_nodes/usage",
      "/_nodes/usage/:metric",
      "/_nodes/:nodeId/usage",
      "/_nodes/:nodeId/usage/:metric",
    ],
    summary: "Feature usage. Nodes do not collect these statistics",
    parameters: ["timeout"],
    response: responseBody(
      "NodesUsage",
      nodesSchema({ timestamp: count, since: count, "rest_actions?": open }),
    ),
    respond: (request, deps) => {
      const names = namedMetrics(request.part("metric"));
      const metrics = ["rest_actions", "aggregations"].filter(
        (name) => names === undefined || names.includes(name),
      );
      const timestamp = deps.clock.wallMs();
      const since = Math.round(timestamp - process.uptime() * 1000);
      return nodesResponse(request, deps, request.part("nodeId"), ({ isSelf, record }) => [
        ["timestamp", timestamp],
        ["since", isSelf ? since : (record?.joinedAtMs ?? 0)],
        ...metrics.map((name) => [name, {}] as const),
      ]);
    },
  }),
  readRoute({
    paths: [
      "/_nodes/hot_threads",
      "/_nodes/hotthreads",
      "/_nodes/:nodeId/hot_threads",
      "/_nodes/:nodeId/hotthreads",
      "/_cluster/nodes/hot_threads",
      "/_cluster/nodes/hotthreads",
      "/_cluster/nodes/:nodeId/hot_threads",
      "/_cluster/nodes/:nodeId/hotthreads",
    ],
    summary: "Threads of this master that use the most CPU time",
    parameters: ["threads", "interval", "snapshots", "type", "ignore_idle_threads", "timeout"],
    response: plainText,
    respond: async (request, deps) => {
      const options = threadOptionsOf(request.query);
      const listed = listedNodes(request.view, deps);
      const nodes = await request.slicer.runAll(selectNodes(listed, request.part("nodeId")));
      // If `type` is unknown, OpenSearch responds with an empty text.
      if (!threadTypes.includes(options.type)) return { body: new PlainText([""]) };
      const startedAt = new Date(deps.clock.wallMs()).toISOString();
      const isMeasured = options.type === "cpu" && nodes.some(({ isSelf }) => isSelf);
      const lines = isMeasured ? await busiestThreads(options) : [];
      const texts = nodes.map((node) =>
        [
          `::: ${nodeText(node)}`,
          `   Hot threads at ${startedAt}, interval=${String(options.intervalMs)}ms, ` +
            `busiestThreads=${String(options.threadsCount)}, ` +
            `ignoreIdleThreads=${String(options.ignoresIdle)}:`,
          ...(node.isSelf ? lines : []),
          "\n",
        ].join("\n"),
      );
      return { body: new PlainText(texts) };
    },
  }),
  readRoute({
    methods: ["POST"],
    paths: ["/_nodes/reload_secure_settings", "/_nodes/:nodeId/reload_secure_settings"],
    summary: "Reloading secure settings has no effect, because there is no keystore",
    parameters: ["timeout"],
    body: optionalBody(object({ "secure_settings_password?": text })),
    response: responseBody("ReloadedSettings", nodesSchema({ name: text })),
    respond: (request, deps) => {
      const { body = {} } = request;
      const names = isJsonObject(body) ? keysOf(body) : [];
      const unknown = names.find((name) => name !== "secure_settings_password");
      if (unknown !== undefined) {
        const text = `[reload_secure_settings] unknown field [${unknown}]; use [secure_settings_password]`;
        throw new RestError(400, "x_content_parse_exception", text);
      }
      const reason = "Keystore is missing; masters reload their certificates automatically";
      const exception = { type: "illegal_state_exception", reason };
      return nodesResponse(request, deps, request.part("nodeId"), ({ id }) => [
        ["name", id],
        ["reload_exception", exception],
      ]);
    },
  }),
];

interface ThreadOptions {
  readonly threadsCount: number;
  readonly intervalMs: number;
  readonly type: string;
  readonly ignoresIdle: boolean;
}

function threadOptionsOf(query: Query): ThreadOptions {
  // `snapshots` is only validated, because the threads are measured once.
  countOf(query, "snapshots", 10);
  const intervalMs = durationMsOf(query, "interval") ?? 500;
  return {
    threadsCount: countOf(query, "threads", 3),
    intervalMs: Math.min(intervalMs, intervalMsMax),
    type: query["type"] ?? "cpu",
    ignoresIdle: query["ignore_idle_threads"] !== "false",
  };
}

function countOf(query: Query, name: string, fallback: number): number {
  const given = query[name];
  if (given === undefined) return fallback;
  if (/^\d{1,9}$/.test(given)) return Number(given);
  const reason = `Failed to parse int parameter [${name}] with value [${given}]; use a number such as 3`;
  throw invalidNumber(reason, given);
}

function nodeText({ id, host, address, roles }: ListedNode): string {
  return [id, host, address, roles.join(",")].map((part) => `{${part}}`).join("");
}

async function busiestThreads(options: ThreadOptions): Promise<readonly string[]> {
  const { intervalMs, threadsCount, ignoresIdle } = options;
  const before = await threadTimes();
  await sleep(intervalMs);
  const after = await threadTimes();
  return [...after]
    .map(([id, { name, cpuMs }]) => ({ name, usedMs: cpuMs - (before.get(id)?.cpuMs ?? 0) }))
    .filter(({ usedMs }) => usedMs > 0 || !ignoresIdle)
    .sort((a, b) => b.usedMs - a.usedMs)
    .slice(0, threadsCount)
    .map(({ name, usedMs }) => {
      const percent = intervalMs === 0 ? 0 : (100 * usedMs) / intervalMs;
      const time = `${String(usedMs)}ms out of ${String(intervalMs)}ms`;
      return `\n   ${percent.toFixed(1)}% (${time}) cpu usage by thread '${name}'`;
    });
}
