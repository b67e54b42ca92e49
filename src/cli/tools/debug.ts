/**
 * Implements `debug bundle` and `debug log-level`. The bundle contains only data that the role
 * `reader` may see: no keys, tokens or certificates.
 */
import { writeFileSync } from "node:fs";
import { gzipSync } from "node:zlib";

import { writeError } from "../../master/cluster/backup/backup-file.js";
import { hostPortText, splitAddress } from "../../common/base/host-port.js";
import { FatalError, refusedExit } from "../../common/base/errors.js";
import type { ListMembersResponse__Output } from "../../common/generated/quidditch/master/ListMembersResponse.js";
import { httpPortDefault } from "../connection/connection.js";
import { bundleMovesCount, callTimeoutDefaultMs, ownViewMs } from "../limits.js";
import { httpGet } from "./api.js";
import { messageLine, show, type CommandContext, readAllPages } from "../context.js";
import { MasterClient } from "../connection/master-client.js";
import { timeText } from "../output/table.js";
import { programVersion } from "../../common/config/environment.js";

const httpPaths = ["/_health", "/metrics", "/_cluster/health?local&level=indices"];
const pageSize = 1_000;

export async function writeDebugBundle(
  file: string | undefined,
  { clock, terminal, connection, client }: CommandContext,
): Promise<void> {
  const timeoutMs = connection.timeoutMs ?? callTimeoutDefaultMs;
  const endMs = clock.monotonicMs() + timeoutMs;
  const leftMs = (): number => Math.max(1, endMs - clock.monotonicMs());
  const madeAt = new Date(clock.wallMs()).toISOString();
  /** If a part cannot be collected, the bundle contains the error instead. */
  const collect = async (
    name: string,
    pending: Promise<unknown>,
  ): Promise<readonly [string, unknown]> => {
    terminal.err(`collecting ${name}`);
    return [name, await pending.catch((thrown: unknown) => ({ failed: String(thrown) }))];
  };
  // A view is one master's local list of the members. The first round of calls finds the addresses
  // of all masters, and the second reads the view of each. Each round gets at most a quarter of the
  // timeout, which leaves time for the other parts of the bundle.
  const viewMs = Math.min(ownViewMs, timeoutMs / 4);
  await client.discover(viewMs);
  const views = await client.readFromEach("ListMembers", { local: true }, viewMs);
  const moves = { page_size: bundleMovesCount };
  const budgetMs = leftMs();
  const http = { ...connection, timeoutMs: Math.ceil(budgetMs) };
  const endpoints = [...new Set(views.flatMap(httpAddressOf))];
  // Concurrent, so that one unresponsive master does not use up the time of the others.
  const parts = await Promise.all([
    collect("members", client.read("ListMembers", {}, budgetMs)),
    collect(
      "data nodes",
      readAllPages("nodes", pageSize, (page) => client.read("ListDataNodes", page, leftMs()), true),
    ),
    collect(
      "indices",
      readAllPages("indices", pageSize, (page) => client.read("ListIndices", page, leftMs()), true),
    ),
    collect("settings", client.read("GetClusterSettings", {}, budgetMs)),
    collect("intents", client.read("ListNodeIntents", {}, budgetMs)),
    collect("moves", client.read("ListMoves", moves, budgetMs)),
    ...endpoints.flatMap((endpoint) =>
      httpPaths.map((path) => collect(`${endpoint}${path}`, httpGet(endpoint, path, http))),
    ),
  ]);
  const bundle = {
    made_at: madeAt,
    version: programVersion(),
    own_views: views,
    ...Object.fromEntries(parts),
  };
  const path =
    file ?? `quidditch-debug-${madeAt.replace(/\..*$/, "").replaceAll(":", "-")}.json.gz`;
  write(path, gzipSync(messageLine(bundle)));
  terminal.out(path);
}

/** Masters of older releases do not report their HTTP port: it is probably the default. */
function httpAddressOf(view: ListMembersResponse__Output): string[] {
  if (view.http_address !== undefined) return [view.http_address];
  const { members = [], seen_by: nodeId } = view.members ?? {};
  const address = members.find((one) => one.node_id === nodeId)?.grpc_address ?? "";
  return address === ""
    ? []
    : [hostPortText({ host: splitAddress(address).host, port: httpPortDefault })];
}

function write(path: string, bytes: Uint8Array): void {
  try {
    writeFileSync(path, bytes, { mode: 0o600 });
  } catch (thrown) {
    const failure = writeError(path, thrown);
    throw failure instanceof FatalError ? new FatalError(refusedExit, failure.message) : failure;
  }
}

/**
 * Changes the log level of the master at each endpoint of the connection. Needs no leader.
 *
 * @throws FatalError if any master did not change it.
 */
export async function setLogLevel(
  { level, forMs }: { readonly level: string; readonly forMs: number },
  { connection, clock, terminal, json }: CommandContext,
): Promise<void> {
  const { endpoints, security, timeoutMs: budgetMs = callTimeoutDefaultMs } = connection;
  terminal.interruptNote = "changed log levels stay in effect until they expire";
  const request = { level, for_ms: forMs };
  const results = await Promise.allSettled(
    endpoints.map((endpoint) => {
      const client = new MasterClient([endpoint], clock, security);
      const call = { budgetMs, checkCommand: "debug log-level --help" };
      return client.changeNow("SetLogLevel", request, call).finally(() => {
        client.close();
      });
    }),
  );
  const responses = results.flatMap((one) => (one.status === "fulfilled" ? one.value : []));
  const failures = results.flatMap((one) =>
    one.status === "rejected" ? [one.reason as Error] : [],
  );
  const lines = responses.map(
    (one) =>
      `log level of ${one.node_id}: ${one.level} until ${timeText(one.until_ms)}, ` +
      `then ${one.configured_level}`,
  );
  if (responses.length > 0) {
    show({ masters: responses }, () => lines, { terminal, json });
  }
  const [first] = failures;
  if (first === undefined) return;
  if (!(first instanceof FatalError)) throw first;
  throw new FatalError(first.exit, failures.map(({ message }) => message).join("\n"));
}
