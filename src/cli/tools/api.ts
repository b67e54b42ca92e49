/** Implements `api get`, and the HTTP requests to masters that `debug bundle` also uses. */
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { text } from "node:stream/consumers";

import { Cancellation, type CancelSignal } from "../../common/base/cancel-signal.js";
import type { Clock } from "../../common/base/clock.js";
import { probeDeadlineMs } from "../../common/net/protocol/limits.js";
import { SilenceDetector } from "../../common/net/protocol/silence-detector.js";
import { exitCode, FatalError, refusedExit } from "../../common/base/errors.js";
import { hostPortText, splitAddress } from "../../common/base/host-port.js";
import { connectionReason } from "../connection/call-failures.js";
import type { CommandContext } from "../context.js";
import type { Connection } from "../connection/connection.js";
import { callTimeoutDefaultMs, ownViewMs } from "../limits.js";
import { span } from "../output/table.js";

export async function getPath(
  path: string,
  { connection, clock, terminal }: Pick<CommandContext, "connection" | "clock" | "terminal">,
): Promise<void> {
  const startMs = clock.monotonicMs();
  const resolved = await withHttpPorts(connection, clock);
  const { timeoutMs = callTimeoutDefaultMs } = connection;
  const leftMs = Math.max(1, startMs + timeoutMs - clock.monotonicMs());
  const { status, body } = await firstResponse(path, { ...resolved, timeoutMs: leftMs }, clock);
  if (body !== "") terminal.out(body.trimEnd());
  if (status >= 400)
    throw new FatalError(refusedExit, `the master responded with HTTP status ${String(status)}`);
}

/**
 * If the user gave only gRPC addresses (`apis`), replaces the guessed HTTP ports in `endpoints`
 * with the ports that the masters report.
 */
async function withHttpPorts(connection: Connection, clock: Clock): Promise<Connection> {
  const { apis, endpoints, timeoutMs = callTimeoutDefaultMs, security } = connection;
  if (apis === undefined) return connection;
  const { MasterClient } = await import("../connection/master-client.js");
  const client = new MasterClient(apis, clock, security);
  try {
    const ports = new Map<string, number>();
    const views = await client.listLocalViews(Math.min(timeoutMs / 2, ownViewMs), "responsive");
    for (const { endpoint, response } of views) {
      const address = response?.http_address;
      if (address !== undefined) ports.set(endpoint, splitAddress(address).port);
    }
    const httpEndpointOf = (api: string, guess: string): string => {
      const port = ports.get(api);
      return port === undefined ? guess : hostPortText({ ...splitAddress(api), port });
    };
    const all = apis.map((api, position) => httpEndpointOf(api, endpoints[position] ?? ""));
    const responding = all.filter((_, position) => views[position]?.response !== undefined);
    return { ...connection, endpoints: [...new Set([...responding, ...all])] };
  } finally {
    client.close();
  }
}

async function firstResponse(
  path: string,
  connection: Connection,
  clock: Clock,
): Promise<HttpResponse> {
  const { endpoints, timeoutMs = callTimeoutDefaultMs, apis } = connection;
  const endMs = performance.now() + timeoutMs;
  const reasons: string[] = [];
  const attempt = async (endpoint: string, superseded: AbortSignal): Promise<HttpResponse> => {
    const position = reasons.push("") - 1;
    const leftMs = Math.max(1, endMs - performance.now());
    const shareMs = Math.ceil(leftMs / (endpoints.length - position));
    try {
      return await httpGet(endpoint, path, { ...connection, timeoutMs: shareMs }, superseded);
    } catch (thrown) {
      const { name, message } = thrown as Error;
      const why =
        name === "AbortError" ? `no response within ${span(shareMs)}` : connectionReason(message);
      reasons[position] = `  ${endpoint}: ${why}`;
      throw thrown;
    }
  };
  const ended = new Cancellation();
  const probe = (endpoint: string): Promise<unknown> =>
    httpGet(endpoint, "/livez", { ...connection, timeoutMs: probeDeadlineMs }, ended);
  const response = await new SilenceDetector({ clock, masters: () => endpoints, probe })
    .firstResponse(endpoints, attempt, () => "next")
    .catch(() => undefined);
  ended.abort();
  if (response !== undefined) return response;
  if (apis !== undefined) {
    reasons.push(
      "QUIDDITCH_ADMIN_ENDPOINT has gRPC ports. For an HTTP port, use --endpoint HOST:PORT",
    );
  }
  throw new FatalError(exitCode.temporary, `no master responded:\n${reasons.join("\n")}`);
}

export interface HttpResponse {
  readonly status: number;
  readonly body: string;
}

export async function httpGet(
  endpoint: string,
  path: string,
  { security, timeoutMs = callTimeoutDefaultMs }: Pick<Connection, "security" | "timeoutMs">,
  cancelled?: CancelSignal,
): Promise<HttpResponse> {
  const { host, port } = splitAddress(endpoint);
  const sent = request({
    host,
    port,
    path,
    signal: AbortSignal.timeout(timeoutMs),
    ...(security?.token && { headers: { authorization: `Bearer ${security.token}` } }),
    // With TLS, `agent` must stay unset: any agent ignores `createConnection` and connects in plain
    // text, even the one that `agent: false` creates.
    ...(security ? { createConnection: () => security.connect({ host, port }) } : { agent: false }),
  });
  cancelled?.addEventListener("abort", () => sent.destroy());
  sent.end();
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  return { status: response.statusCode ?? 0, body: await text(response) };
}
