/**
 * The requests that OpenSearch and the masters must answer alike. Each file in `requests/` covers
 * one topic. It starts without indices, and deletes what it creates.
 *
 * A line is `METHOD PATH [BODY]`. Lines that begin with `#` are comments. `# differs: REASON` marks
 * the next request: its responses differ by design.
 */
import { readdirSync, readFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const folder = fileURLToPath(new URL("requests", import.meta.url));
const mark = "# differs: ";
/** Longer than any `timeout` in the files. */
const responseMsMax = 40_000;

export interface Request {
  readonly method: string;
  readonly path: string;
  readonly body: string | undefined;
  /** The reason that the responses differ. Undefined if they must not. */
  readonly differs: string | undefined;
}

export interface Response {
  readonly status: number;
  /** Media type without parameters. */
  readonly type: string;
  readonly text: string;
}

/** Names of the files, such as `aliases`. */
export function topics(): readonly string[] {
  return readdirSync(folder)
    .filter((name) => name.endsWith(".txt"))
    .map((name) => name.slice(0, -".txt".length))
    .sort();
}

/** @throws Error if a line has another form. */
export function requestsOf(topic: string): readonly Request[] {
  const requests: Request[] = [];
  let differs: string | undefined;
  const lines = readFileSync(join(folder, `${topic}.txt`), "utf8").split("\n");
  for (const [position, line] of lines.entries()) {
    if (line.startsWith(mark)) differs = line.slice(mark.length).trim();
    if (line.startsWith("#") || line.trim() === "") continue;
    const [, method, path, body] = /^([A-Z]+) (\/\S*)(?: (.*))?$/.exec(line) ?? [];
    if (method === undefined || path === undefined) {
      throw new Error(`${topic}.txt:${String(position + 1)}: write METHOD PATH [BODY]: ${line}`);
    }
    requests.push({ method, path, body, differs });
    differs = undefined;
  }
  return requests;
}

export function titleOf({ method, path, body = "" }: Request): string {
  return `${method} ${path} ${body}`.trim();
}

/** @throws Error if there is no response. */
export function send(url: string, { method, path, body }: Request): Promise<Response> {
  const { hostname, port } = new URL(url);
  // Without a length, OpenSearch takes the body of a GET request for the next request.
  const headers =
    body === undefined
      ? {}
      : { "content-type": "application/json", "content-length": Buffer.byteLength(body) };
  return new Promise((resolve, reject) => {
    const sent = httpRequest({ hostname, port, path, method, headers }, (response) => {
      const parts: Buffer[] = [];
      response.on("data", (part: Buffer) => parts.push(part));
      response.on("error", reject);
      response.on("end", () => {
        const [type = ""] = (response.headers["content-type"] ?? "").split(";");
        resolve({ status: response.statusCode ?? 0, type, text: Buffer.concat(parts).toString() });
      });
    });
    sent.setTimeout(responseMsMax, () => {
      sent.destroy(new Error(`no response to ${method} ${path} from ${url}`));
    });
    sent.on("error", reject);
    sent.end(body);
  });
}
