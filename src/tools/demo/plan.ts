/**
 * Parses the arguments of the demo, and chooses its directory and ports. The first process of each
 * kind gets the default port, and each further one a port that is higher by ten. The HTTP ports of
 * the data nodes are consecutive, as in OpenSearch. If a port is in use, a free one replaces it.
 * The plan (the IDs and ports of all processes) is stored with the data, because masters know each
 * other by address and so need the same ports in the next run.
 */
import { existsSync } from "node:fs";
import { readFile, readdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { createServer, type Server } from "node:net";

import { isJsonObject } from "../../common/base/canonical-json.js";
import { errorText, exitCode, FatalError } from "../../common/base/errors.js";

export interface MasterPlan {
  readonly id: string;
  readonly raftPort: number;
  readonly grpcPort: number;
  readonly httpPort: number;
}

export interface NodePlan {
  readonly id: string;
  readonly grpcPort: number;
  /** Absent in plans of release 0.5 and older, whose nodes must keep running quidditch-devnode. */
  readonly httpPort?: number;
}

/** Stored as demo.json. */
export interface DemoPlan {
  readonly mode: DemoMode;
  readonly masters: readonly MasterPlan[];
  readonly nodes: readonly NodePlan[];
}

export interface Ports {
  isFree(port: number): Promise<boolean>;
  /** Never returns the same port twice. */
  anyFree(): Promise<number>;
}

/** `foreign`: the directory contains files, but no valid plan of an earlier demo. */
export type FolderContent =
  { readonly kind: "nothing" | "foreign" } | { readonly kind: "plan"; readonly plan: DemoPlan };

export const planFile = "demo.json";
const firstPorts = { raft: 9300, master: 9301, node: 9303, http: 9400, documents: 9200 } as const;
const stride = 10;

export async function makePlan(
  counts: Pick<DemoArguments, "mode" | "masters" | "nodes">,
  ports: Ports,
): Promise<DemoPlan> {
  const pick = async (first: number, index: number, step = stride): Promise<number> => {
    const preferred = first + index * step;
    return (await ports.isFree(preferred)) ? preferred : ports.anyFree();
  };
  const masters: MasterPlan[] = [];
  for (let index = 0; index < counts.masters; index++) {
    masters.push({
      id: `m${index + 1}`,
      raftPort: await pick(firstPorts.raft, index),
      grpcPort: await pick(firstPorts.master, index),
      httpPort: await pick(firstPorts.http, index),
    });
  }
  const nodes: NodePlan[] = [];
  for (let index = 0; index < counts.nodes; index++) {
    nodes.push({
      id: `n${index + 1}`,
      grpcPort: await pick(firstPorts.node, index),
      httpPort: await pick(firstPorts.documents, index, 1),
    });
  }
  return { mode: counts.mode, masters, nodes };
}

export function portsOf(plan: DemoPlan): readonly number[] {
  return [
    ...plan.masters.flatMap((master) => [master.raftPort, master.grpcPort, master.httpPort]),
    ...plan.nodes.map((node) => node.grpcPort),
    ...documentPortsOf(plan),
  ];
}

/** Returns the HTTP ports of the data nodes. Empty if they run quidditch-devnode. */
export function documentPortsOf(plan: DemoPlan): readonly number[] {
  return plan.nodes.flatMap((node) => node.httpPort ?? []);
}

export interface Placement {
  readonly directory: string;
  readonly plan: DemoPlan;
  readonly reused: boolean;
}

/**
 * Chooses the first usable directory among the requested name and that name with -2 to -100, or
 * returns undefined if none is usable. A directory is usable if it is missing or empty, or has an
 * earlier demo with the same mode and size whose ports are free.
 */
export async function placeDemo(
  requested: DemoArguments,
  ports: Ports,
  readContent: (directory: string) => Promise<FolderContent>,
): Promise<Placement | undefined> {
  for (let number = 1; number <= foldersMax; number++) {
    const directory = number === 1 ? requested.directory : `${requested.directory}-${number}`;
    const content = await readContent(directory);
    if (content.kind === "nothing") {
      return { directory, plan: await makePlan(requested, ports), reused: false };
    }
    if (content.kind === "plan" && (await fits(content.plan, requested, ports))) {
      return { directory, plan: content.plan, reused: true };
    }
  }
  return undefined;
}

export async function contentOf(directory: string): Promise<FolderContent> {
  if (!existsSync(directory)) return { kind: "nothing" };
  try {
    if ((await readdir(directory)).length === 0) return { kind: "nothing" };
    const text = await readFile(join(directory, planFile), "utf8");
    const plan = parsePlan(JSON.parse(text));
    return plan === undefined ? { kind: "foreign" } : { kind: "plan", plan };
  } catch {
    return { kind: "foreign" };
  }
}

async function fits(plan: DemoPlan, requested: DemoArguments, ports: Ports): Promise<boolean> {
  if (plan.mode !== requested.mode || plan.masters.length !== requested.masters) return false;
  if (plan.nodes.length !== requested.nodes) return false;
  const free = await Promise.all(portsOf(plan).map((port) => ports.isFree(port)));
  return free.every((one) => one);
}

export function parsePlan(value: unknown): DemoPlan | undefined {
  if (!isJsonObject(value) || !Array.isArray(value["masters"]) || !Array.isArray(value["nodes"])) {
    return undefined;
  }
  const masters = value["masters"].map(parseMaster);
  const nodes = value["nodes"].map(parseNode);
  if (!masters.every((one) => one !== undefined)) return undefined;
  if (!nodes.every((one) => one !== undefined)) return undefined;
  // Plans of earlier releases have no `mode`.
  const mode = value["mode"] === "kubernetes" ? "kubernetes" : "raft";
  return { mode, masters, nodes };
}

function parseMaster(value: unknown): MasterPlan | undefined {
  if (!isJsonObject(value)) return undefined;
  const { id, raftPort, grpcPort, httpPort } = value;
  if (typeof id !== "string") return undefined;
  if (!isPort(raftPort) || !isPort(grpcPort) || !isPort(httpPort)) return undefined;
  return { id, raftPort, grpcPort, httpPort };
}

function parseNode(value: unknown): NodePlan | undefined {
  if (!isJsonObject(value)) return undefined;
  const { id, grpcPort, httpPort } = value;
  if (typeof id !== "string" || !isPort(grpcPort)) return undefined;
  if (httpPort === undefined) return { id, grpcPort };
  return isPort(httpPort) ? { id, grpcPort, httpPort } : undefined;
}

function isPort(value: unknown): value is number {
  return Number.isInteger(value) && Number(value) > 0 && Number(value) < 65_536;
}

type DemoMode = "raft" | "kubernetes";

export interface DemoArguments {
  /** True with `--once`: the demo exits when the cluster is green. */
  readonly once: boolean;
  /** If the directory cannot be used, a number is added to its name. */
  readonly directory: string;
  readonly mode: DemoMode;
  readonly masters: number;
  readonly nodes: number;
  readonly tls: boolean;
  /** Time after which a process that has exited is started again. */
  readonly restartMs: number;
}

export const usage = `usage: npm start -- [flags]

Start masters and data nodes on this machine, and store and find some documents.

  --once        exit with status 0 when the documents are found, or with 1 after 60 s
  --dir DIR     directory for data and logs (.quidditch/demo)
  --mode MODE   storage of the cluster state: raft, or kubernetes, which requires etcd and
                kube-apiserver (raft)
  --masters N   number of masters: 1, 3, 5 or 7 (3)
  --nodes N     number of data nodes: 1 to 9 (3)
  --tls         require TLS, and create certificates for all processes
  --restart N   seconds after which a killed process restarts: 1 to 9999 (10)
  --help, -h    show this help`;

/**
 * Returns undefined for `--help`.
 *
 * @throws FatalError with exit status 64 if an argument is invalid.
 */
export function parseDemoArguments(
  args: readonly string[],
  workingDirectory: string,
): DemoArguments | undefined {
  const values = parseFlags(args);
  if (values.help) return undefined;
  const masters = countIn("--masters", values.masters, [1, 3, 5, 7]);
  const nodes = countIn("--nodes", values.nodes, [1, 2, 3, 4, 5, 6, 7, 8, 9]);
  const directory = resolve(workingDirectory, values.dir);
  const mode = modeIn(values.mode);
  if (values.tls && mode !== "raft") {
    throw new FatalError(exitCode.usage, "--tls requires --mode raft");
  }
  if (!/^[1-9]\d{0,3}$/.test(values.restart)) {
    throw new FatalError(exitCode.usage, `--restart '${values.restart}': must be from 1 to 9999`);
  }
  const restartMs = Number(values.restart) * 1000;
  return { once: values.once, directory, mode, masters, nodes, tls: values.tls, restartMs };
}

const flags = {
  once: { type: "boolean", default: false },
  dir: { type: "string", default: ".quidditch/demo" },
  mode: { type: "string", default: "raft" },
  masters: { type: "string", default: "3" },
  nodes: { type: "string", default: "3" },
  tls: { type: "boolean", default: false },
  restart: { type: "string", default: "10" },
  help: { type: "boolean", short: "h", default: false },
} as const;

type FlagValues = ReturnType<typeof parseArgs<{ options: typeof flags }>>["values"];

function parseFlags(args: readonly string[]): FlagValues {
  try {
    return parseArgs({ args: [...args], options: flags, allowPositionals: false }).values;
  } catch (error) {
    throw new FatalError(exitCode.usage, errorText(error));
  }
}

function modeIn(text: string): DemoMode {
  if (text === "raft") return "raft";
  if (text === "kubernetes" || text === "k8s") return "kubernetes";
  throw new FatalError(exitCode.usage, `--mode '${text}': must be raft or kubernetes`);
}

function countIn(flag: string, text: string, allowed: readonly number[]): number {
  const count = allowed.find((one) => String(one) === text);
  if (count !== undefined) return count;
  throw new FatalError(exitCode.usage, `${flag} '${text}': must be one of ${allowed.join(", ")}`);
}

export function createLoopbackPorts(): Ports {
  const given = new Set<number>();
  const anyFree = async (): Promise<number> => {
    const port = await tryListen(0);
    if (port === undefined || given.has(port)) return anyFree();
    given.add(port);
    return port;
  };
  return {
    anyFree,
    isFree: async (port) => !given.has(port) && (await tryListen(port)) !== undefined,
  };
}

/** Returns the port that was bound (any free one for 0), or undefined if the port is in use. */
function tryListen(port: number): Promise<number | undefined> {
  return new Promise((resolve) => {
    const server: Server = createServer();
    server.once("error", () => {
      resolve(undefined);
    });
    server.listen(port, "127.0.0.1", () => {
      const address = server.address();
      server.close(() => {
        resolve(typeof address === "object" ? address?.port : undefined);
      });
    });
  });
}

/** Maximum time until the cluster is green, with `--once`. */
export const greenBudgetMs = 60_000;
export const pollIntervalMs = 250;
export const callDeadlineMs = 2000;
export const httpDeadlineMs = 10_000;
export const childStopBudgetMs = 4000;
export const logTailLines = 15;
export const demoIndex = "demo";
/**
 * Number of shards of the demo index, each with one replica if there are two or more data nodes.
 */
export const demoShards = 5;
const foldersMax = 100;
