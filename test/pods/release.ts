/** Helm, kubectl and HTTP for the release `quidditch` in the namespace `search`. */
import { execFile } from "node:child_process";
import { request, type RequestOptions } from "node:https";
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

/** Runs lines of a shell. */
export function attempt(commands: string): Promise<Ended> {
  return new Promise((resolve) => {
    execFile("bash", ["-ec", commands], (error, stdout, stderr) => {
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
  const release = "quidditch config/kubernetes --namespace search";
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
