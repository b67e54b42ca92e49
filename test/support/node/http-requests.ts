/** Sends HTTP requests to masters and data nodes that run as real processes. */
import { eventually, type ManagedProcess } from "../processes.js";

export interface JsonResponse<Body = unknown> {
  readonly status: number;
  readonly body: Body;
}

interface Server {
  readonly url: string;
  readonly process?: ManagedProcess;
}

/** The sockets of a process close a moment before its exit is reported. */
const exitWaitMs = 200;

/** `fetch` says only "fetch failed". This adds the request, the cause and the end of the server. */
async function explainFailure(thrown: unknown, server: Server, route: string): Promise<never> {
  const cause = thrown instanceof Error ? thrown.cause : undefined;
  const causeText = cause instanceof Error ? ` (${cause.message})` : "";
  const parts = [`${route} on ${server.url}: ${String(thrown)}${causeText}`];
  // Polls of a starting node are refused, and must not be delayed.
  const waitMs = causeText.includes("ECONNREFUSED") ? 0 : exitWaitMs;
  if (server.process !== undefined) parts.push(await server.process.describe(waitMs));
  throw new Error(parts.join("; "), { cause });
}

/**
 * Sends an HTTP request, and parses the response if it is JSON.
 * @param route Method and path, such as `GET /books/_count`.
 * @param body A string or bytes are sent as they are, and other values as JSON.
 */
export async function send<Body = unknown>(
  server: Server,
  route: string,
  body?: unknown,
  headers: Readonly<Record<string, string>> = {},
): Promise<JsonResponse<Body>> {
  const [method = "", path = ""] = route.split(" ");
  const isRaw = typeof body === "string" || body instanceof Uint8Array;
  const fail = (thrown: unknown): Promise<never> => explainFailure(thrown, server, route);
  const response = await fetch(`${server.url}${path}`, {
    method,
    headers: { ...(body !== undefined && { "content-type": "application/json" }), ...headers },
    ...(body !== undefined && { body: isRaw ? (body as string) : JSON.stringify(body) }),
  }).catch(fail);
  const text = await response.text().catch(fail);
  const isJson = text !== "" && response.headers.get("content-type")?.includes("json") === true;
  return { status: response.status, body: (isJson ? JSON.parse(text) : text) as Body };
}

/** Formats values as the body of a bulk request (NDJSON). */
export function jsonLines(lines: readonly unknown[]): string {
  return lines.map((line) => `${JSON.stringify(line)}\n`).join("");
}

export async function untilReady(node: Server & { readonly nodeId: string }): Promise<void> {
  const checkReady = async (): Promise<true | undefined> =>
    (await send(node, "GET /ready")).status === 200 || undefined;
  await eventually(`${node.nodeId} is ready`, checkReady, 60_000);
}
