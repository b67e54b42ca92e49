/** Helm, kubectl and HTTP for the release `quidditch` in the namespace `search`. */
import { execFile } from "node:child_process";
import { request as plainRequest } from "node:http";
import { request as securedRequest, type RequestOptions } from "node:https";
import { text } from "node:stream/consumers";

export interface Ended {
  readonly isOk: boolean;
  readonly output: string;
}

export interface Response {
  readonly status: number;
  readonly body: string;
}

export const dataSelector = "quidditch.io/data-node-of=quidditch";

/** Runs lines of a shell. The signal ends it with SIGTERM. */
export function attempt(commands: string, signal?: AbortSignal): Promise<Ended> {
  return new Promise((resolve) => {
    execFile("bash", ["-ec", commands], { signal }, (error, stdout, stderr) => {
      resolve({ isOk: error === null, output: stdout + stderr });
    });
  });
}

/** @throws Error with the output, if a command fails. */
export async function run(commands: string): Promise<string> {
  const { isOk, output } = await attempt(commands);
  if (isOk) return output.trim();
  throw new Error(`${commands} has failed:\n${output}`);
}

export function kubectl(words: string): Promise<string> {
  return run(`kubectl -n search ${words}`);
}

export function upgradeCommand(values: string): string {
  const release = "quidditch config/kubernetes --namespace search --timeout 15m";
  return `helm upgrade ${release} --reset-then-reuse-values --set ${values}`;
}

export async function secretOf(name: string, key: string): Promise<Buffer> {
  const template = `{{index .data "${key}"}}`;
  return Buffer.from(await kubectl(`get secret ${name} -o go-template='${template}'`), "base64");
}

export async function adminCredentials(): Promise<RequestOptions> {
  const read = (key: string): Promise<Buffer> => secretOf("quidditch-admin-tls", key);
  return { ca: await read("ca.crt"), cert: await read("tls.crt"), key: await read("tls.key") };
}

/** Calls the Service of the data nodes, unless the options name another one. */
export function send(options: RequestOptions, line: string, body?: object): Promise<Response> {
  const [method, path] = line.split(" ");
  const headers = { "content-type": "application/json" };
  const target = { host: "quidditch-data.search.svc.cluster.local", port: 9200, ...options };
  const request = options.ca === undefined ? plainRequest : securedRequest;
  const signal = AbortSignal.timeout(40_000);
  return new Promise((resolve, reject) => {
    request({ ...target, method, path, headers, signal }, (response) => {
      text(response).then((all) => {
        resolve({ status: response.statusCode ?? 0, body: all });
      }, reject);
    })
      .on("error", reject)
      .end(body && JSON.stringify(body));
  });
}

export async function readyPods(): Promise<string[]> {
  const lines = await kubectl(`get pods -l ${dataSelector} --no-headers`);
  return [...lines.matchAll(/^(\S+) +1\/1 +Running/gm)].map(([, name = ""]) => name);
}
