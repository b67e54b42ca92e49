/**
 * `npm start`: starts masters and data nodes on this machine, stores some documents, and shows the
 * leader and the shards. Here, a placement is not about shards: it is the directory of the demo and
 * its plan (the IDs and ports of its processes).
 */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { errorText, FatalError, exitCode } from "../../common/base/errors.js";
import {
  ApiServer,
  type ChildPlan,
  Children,
  demoClusterName,
  type DemoTls,
  openDemoTls,
} from "./children.js";
import { pause } from "../../common/host/pause.js";
import { systemClock } from "../../common/host/system-clock.js";
import {
  contentOf,
  createLoopbackPorts,
  type DemoArguments,
  type DemoPlan,
  documentPortsOf,
  greenBudgetMs,
  parseDemoArguments,
  placeDemo,
  type Placement,
  planFile,
  pollIntervalMs,
  usage,
} from "./plan.js";
import { ClusterClient, unknownFacts } from "./cluster-client.js";
import {
  type ClusterView,
  exampleCommands,
  isAllGreen,
  type ProcessView,
  whatIsMissing,
} from "./cluster-view.js";
import { DocumentClient } from "./document-client.js";
import { createTerminal, type Terminal } from "./terminal.js";

const host = "127.0.0.1";
const devnodeNotice =
  "this data is from quidditch-devnode, which keeps running and has no HTTP port; " +
  "to switch to quidditch-node, delete the directory or choose another with --dir";

async function main(): Promise<number> {
  const options = parseDemoArguments(process.argv.slice(2), process.cwd());
  if (options === undefined) {
    console.log(usage);
    return exitCode.clean;
  }
  const placement = await placeDemo(options, createLoopbackPorts(), contentOf);
  if (placement === undefined) {
    const text = `cannot use ${options.directory}, or the same path with a suffix from -2 to -100: choose another directory with --dir`;
    throw new FatalError(exitCode.config, text);
  }
  await savePlan(placement);
  const { directory, plan } = placement;
  const tls = options.tls
    ? await openDemoTls(plan, directory, { host, clock: systemClock })
    : undefined;
  return new Demo(options, placement, tls).run();
}

async function savePlan({ directory, plan }: Placement): Promise<void> {
  try {
    await mkdir(directory, { recursive: true });
    await writeFile(join(directory, planFile), JSON.stringify(plan, null, 2));
  } catch (error) {
    const reason = errorText(error);
    const text = `cannot write to ${directory} (${reason}): choose another directory with --dir`;
    throw new FatalError(exitCode.config, text, { directory }, error);
  }
}

class Demo {
  readonly #options: DemoArguments;
  readonly #placement: Placement;
  readonly #tls: DemoTls | undefined;
  readonly #children: Children;
  readonly #client: ClusterClient;
  /** Undefined if the nodes run quidditch-devnode. */
  readonly #documents: DocumentClient | undefined;
  readonly #terminal: Terminal = createTerminal(process.stdout);
  readonly #apiServer: ApiServer | undefined;
  readonly #replicas: number;
  readonly #stopping = new AbortController();
  #failure: string | undefined;
  #wasGreen = false;
  /** Last failure of a step that is repeated until it succeeds. */
  #problem: string | undefined;
  #view: ClusterView | undefined;

  constructor(options: DemoArguments, placement: Placement, tls: DemoTls | undefined) {
    this.#options = options;
    this.#placement = placement;
    const isRaft = placement.plan.mode === "raft";
    this.#apiServer = isRaft ? undefined : new ApiServer(join(placement.directory, "kubernetes"));
    this.#tls = tls;
    this.#replicas = Math.min(1, options.nodes - 1);
    this.#client = new ClusterClient(placement.plan.masters.map(addressOf), tls?.security);
    const [port] = documentPortsOf(placement.plan);
    this.#documents = port === undefined ? undefined : new DocumentClient(host, port, tls?.guest);
    this.#children = new Children((id, how) => {
      this.#childEnded(id, how);
    });
  }

  async run(): Promise<number> {
    // `disconnect` means that the parent process has ended, and cannot forward a signal.
    for (const event of ["SIGINT", "SIGTERM", "SIGHUP", "disconnect"]) {
      process.once(event, () => {
        this.#stopping.abort();
      });
    }
    const { directory, reused } = this.#placement;
    console.log(`data and logs are in ${directory}${reused ? " (from an earlier demo)" : ""}`);
    if (this.#documents === undefined) console.log(devnodeNotice);
    try {
      if (this.#apiServer !== undefined) console.log("starting etcd and kube-apiserver");
      await this.#apiServer?.start();
      for (const child of this.#childPlans()) this.#children.start(child);
      await this.#watchCluster();
    } finally {
      this.#terminal.close();
      if (!this.#options.once) console.log("stopping");
      await this.#stop();
      await this.#apiServer?.stop();
      this.#client.close();
    }
    if (this.#failure === undefined) return exitCode.clean;
    this.#printFailure(this.#failure);
    return exitCode.bug;
  }

  /** Stops the data nodes first, so that they can unregister. */
  async #stop(): Promise<void> {
    const { masters, nodes } = this.#placement.plan;
    const idOf = (one: { readonly id: string }): string => one.id;
    await this.#children.stop([nodes.map(idOf), masters.map(idOf)]);
  }

  /** Shows the cluster until the user stops it or, with `--once`, until it is green. */
  async #watchCluster(): Promise<void> {
    const endMs = performance.now() + greenBudgetMs;
    let hasIndex = false;
    while (!this.#isOver()) {
      const view = await this.#refreshView();
      if (!hasIndex && canCreateIndex(view)) hasIndex = await this.#createIndex(view);
      const hasCopies = hasIndex && isAllGreen(view, this.#replicas);
      const green = hasCopies && (this.#wasGreen || (await this.#storeDocuments()));
      if (green && this.#options.once) {
        this.#terminal.say(`all ${view.shards.length} shards are started with all their copies`);
        return;
      }
      if (green && !this.#wasGreen) {
        this.#wasGreen = true;
        const { plan } = this.#placement;
        const kubeconfig = this.#apiServer?.kubeconfig;
        this.#terminal.footer(exampleCommands(plan, host, kubeconfig, this.#tls?.guest));
      }
      if (this.#options.once && performance.now() > endMs) this.#giveUp(view);
      await pause(systemClock, pollIntervalMs, this.#stopping.signal);
    }
  }

  #giveUp(view: ClusterView): void {
    const missing = this.#problem ?? whatIsMissing(view, this.#replicas);
    this.#failure ??= `not green after ${greenBudgetMs / 1000} s: ${missing}`;
  }

  async #refreshView(): Promise<ClusterView> {
    const facts = (await this.#client.read()) ?? unknownFacts;
    const { masters, nodes } = this.#placement.plan;
    const view = {
      ...facts,
      masters: masters.map((one) => this.#processView(one)),
      nodes: nodes.map((one) => this.#processView(one)),
    };
    this.#terminal.show(view, this.#view);
    this.#view = view;
    return view;
  }

  #createIndex(view: ClusterView): Promise<boolean> {
    return this.#attempt("the index is not created yet", async () => {
      // A later run keeps the settings, which the user may have changed.
      if (view.shards.length === 0) await this.#documents?.lowerWatermarks();
      const problem = await this.#client.createIndex(this.#replicas);
      if (problem !== undefined) throw new Error(problem);
    });
  }

  #storeDocuments(): Promise<boolean> {
    return this.#attempt("the documents are not stored yet", async () => {
      for (const line of (await this.#documents?.storeAndFind(this.#replicas)) ?? [])
        this.#terminal.say(line);
    });
  }

  /** Returns true if the step succeeded. A repeated failure is shown only once. */
  async #attempt(failureText: string, step: () => Promise<void>): Promise<boolean> {
    try {
      await step();
      this.#problem = undefined;
    } catch (error) {
      const problem = `${failureText}: ${errorText(error)}`;
      if (problem !== this.#problem) this.#terminal.say(problem);
      this.#problem = problem;
    }
    return this.#problem === undefined;
  }

  #processView(one: { readonly id: string; readonly grpcPort: number }): ProcessView {
    return {
      id: one.id,
      address: addressOf(one),
      pid: this.#children.pidOf(one.id),
      running: this.#children.isRunning(one.id),
    };
  }

  /**
   * An exit is an error until the cluster is green for the first time. After that, the child is
   * restarted, because users kill processes to see how the cluster handles failures.
   */
  #childEnded(id: string, how: string): void {
    if (!this.#wasGreen) {
      this.#failure ??= `${id} exited with ${how}`;
      return;
    }
    const { restartMs } = this.#options;
    this.#terminal.say(`${id} exited with ${how}; it restarts in ${restartMs / 1000} s`);
    const plan = this.#childPlans().find((child) => child.id === id);
    setTimeout(() => {
      if (plan !== undefined) this.#children.start(plan);
    }, restartMs).unref();
  }

  #childPlans(): ChildPlan[] {
    return childrenOf(this.#placement, { configFile: this.#apiServer?.configFile, tls: this.#tls });
  }

  #printFailure(failure: string): void {
    console.error(`the demo failed: ${failure}`);
    const { masters, nodes } = this.#placement.plan;
    for (const { id } of [...masters, ...nodes]) {
      console.error(`--- end of ${join(this.#placement.directory, `${id}.log`)}`);
      for (const line of this.#children.logTail(id)) console.error(line);
    }
  }

  #isOver(): boolean {
    return this.#stopping.signal.aborted || this.#failure !== undefined;
  }
}

function addressOf({ grpcPort }: { readonly grpcPort: number }): string {
  return `${host}:${grpcPort}`;
}

function canCreateIndex(view: ClusterView): boolean {
  return view.leaderId !== "" && view.nodes.every((node) => isHealthy(view, node.id));
}

function isHealthy(view: ClusterView, id: string): boolean {
  return view.registered.some((node) => node.id === id && node.status === "HEALTHY");
}

interface ChildrenOptions {
  readonly configFile: string | undefined;
  readonly tls: DemoTls | undefined;
}

/** In Kubernetes mode, masters get `configFile` instead of a list of peers. */
function childrenOf(placement: Placement, { configFile, tls }: ChildrenOptions): ChildPlan[] {
  const { directory, plan } = placement;
  const program = (name: string): string =>
    fileURLToPath(new URL(`../../${name}`, import.meta.url));
  const child = (id: string, name: string, args: readonly string[]): ChildPlan => ({
    id,
    program: program(name),
    args: [
      ...["--node-id", id, "--bind-addr", host, "--data-dir", join(directory, id)],
      ...["--log-level", "info", ...args, ...(tls?.flags.get(id) ?? [])],
    ],
    logFile: join(directory, `${id}.log`),
  });
  return [
    ...plan.masters.map((one) =>
      child(one.id, "quidditch-master", masterArgs(one, plan, configFile)),
    ),
    ...plan.nodes.map(({ id, grpcPort, httpPort }) =>
      child(id, httpPort === undefined ? "quidditch-devnode" : "quidditch-node", [
        ...["--grpc-port", String(grpcPort)],
        // With a simulated disk, the allocation does not depend on the free space of this machine.
        ...(httpPort === undefined ? ["--disk-bytes", "100gb"] : ["--http-port", String(httpPort)]),
        // By default, each node would plan with a quarter of this machine.
        ...(httpPort === undefined ? [] : ["--memory", "1GiB"]),
        ...["--master", plan.masters.map(addressOf).join(",")],
      ]),
    ),
  ];
}

function masterArgs(
  master: DemoPlan["masters"][number],
  plan: DemoPlan,
  configFile: string | undefined,
): string[] {
  const peers = plan.masters.map((one) => `${host}:${one.raftPort}`);
  return [
    ...["--raft-port", String(master.raftPort), "--grpc-port", String(master.grpcPort)],
    ...["--http-port", String(master.httpPort), "--cluster-name", demoClusterName],
    ...(configFile === undefined ? ["--peers", peers.join(",")] : ["--config", configFile]),
  ];
}

main().then(
  (code) => {
    process.exit(code);
  },
  (error: unknown) => {
    if (error instanceof FatalError) {
      console.error(error.message);
      if (error.exit === exitCode.usage) console.error(usage);
      process.exit(error.exit);
    }
    console.error(error);
    process.exit(exitCode.bug);
  },
);
