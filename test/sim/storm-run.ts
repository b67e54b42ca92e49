/**
 * A run of one kind of masters, with data nodes, clients and the reference model. In its first
 * phase, the storm, the faults and requests of the plan happen, and safety must hold. In the calm,
 * all faults have ended, and the cluster must make progress within a bounded time.
 */
import type { Random } from "../../src/common/base/random.js";
import { CalmRequests } from "./calm-requests.js";
import { ClientChecker } from "./client-checker.js";
import { Clients, type ClientsDeps } from "./clients.js";
import type { SwarmConfig } from "./config.js";
import { DataNodes, hostOf } from "./data-nodes.js";
import { Documents } from "./documents.js";
import type { MasterDeps } from "./master.js";
import type { Outcome } from "./mode.js";
import { NodeIntents } from "./node-intents.js";
import type { MasterPlace } from "./place.js";
import type { Fault, Plan } from "./plan.js";
import { Reference } from "./reference.js";
import { between, streamOf } from "./seeded.js";
import { WatchChecker } from "./watch-checker.js";
import { type WorldConfig, WorldRun } from "./world-run.js";

/** Maximum duration of one step of the calm. */
const calmBoundMs = 60_000;
/** Interval at which the calm checks the goal of its step. */
const calmCheckMs = 100;
/** Interval at which the acting primaries are checked. */
const nodesCheckMs = 250;
/** Number of reads that an isolated leader receives. */
const isolatedReadsCount = 12;

type StormConfig = WorldConfig &
  ClientsDeps["config"] &
  Pick<SwarmConfig, "stormMs" | "dataNodesCount" | "usesDevnode" | "hostNode"> & {
    readonly goNodesCount?: number;
  };

export abstract class StormRun<
  Config extends StormConfig,
  Master extends MasterPlace & { start(): void },
  Kind,
> extends WorldRun<Config> {
  /** The constructor of the subclass adds the masters, in the order of their places. */
  protected readonly masters: Master[] = [];
  protected readonly random: Random;
  protected readonly reference: Reference;
  protected readonly nodes: DataNodes;
  protected readonly documents: Documents;
  protected readonly clients: Clients;
  protected readonly calmRequests: CalmRequests;
  protected readonly intents: NodeIntents;
  protected readonly masterDeps: Omit<MasterDeps, "checker" | "wasRemoved">;
  protected abstract readonly faults: { inflict(fault: Fault<Kind>): void };
  readonly #clientChecker: ClientChecker;
  readonly #watchChecker: WatchChecker;
  /** Places whose processes have run in the current event. */
  readonly #touched: number[] = [];

  constructor(
    seed: number,
    config: Config,
    masterAddresses: readonly string[],
    clientOptions: Pick<ClientsDeps, "writeBudgetMs"> = {},
  ) {
    super(seed, config);
    const { world, findings, coverage, network, routes, masters } = this;
    const shared = { seed, world, findings, coverage, network, routes };
    const reference = new Reference({ findings, coverage });
    const checked = { findings, coverage, reference };
    this.random = streamOf(seed, "simulation");
    this.reference = reference;
    this.#clientChecker = new ClientChecker(checked);
    this.#watchChecker = new WatchChecker(checked);
    this.nodes = new DataNodes(
      { all: config.dataNodesCount, go: config.goNodesCount ?? 0 },
      {
        ...shared,
        masters: () => masters,
        masterAddresses,
        hostNode: config.hostNode ?? hostOf(seed, config.usesDevnode),
      },
    );
    this.documents = new Documents(seed, world, { ...checked, nodes: this.nodes, routes });
    this.clients = new Clients({
      ...clientOptions,
      config,
      coverage,
      masters,
      reference,
      documents: this.documents,
      checker: this.#clientChecker,
      watchChecker: this.#watchChecker,
      nowMs: () => world.nowMs,
    });
    this.calmRequests = new CalmRequests(this.clients, this.random);
    const nodesCount = config.dataNodesCount;
    this.intents = new NodeIntents({ masters, nodesCount, reference, coverage });
    this.masterDeps = {
      ...shared,
      dialDataNode: (from, loop, address) => this.nodes.dial(from, loop, address),
      onTouched: (place) => {
        if (this.#touched.at(-1) !== place) this.#touched.push(place);
      },
      onEnded: (place) => {
        this.onEnded(place);
      },
    };
  }

  protected abstract checkMaster(master: Master): void;

  protected abstract calm(): Promise<void>;

  /** Describes the cluster for the message of a violation. */
  protected abstract describe(): string;

  run(plan: Plan<Kind>): Promise<Outcome> {
    return this.execute(async () => {
      const { world, findings } = this;
      for (const master of this.masters) {
        world.after(between(this.random, 0, 300), () => {
          master.start();
        });
      }
      this.begin();
      this.schedule(plan.faults, (fault) => {
        this.faults.inflict(fault);
      });
      const requests = this.schedule(plan.requests, (request) => {
        this.clients.send(request);
      });
      this.#checkNodesRegularly();
      await this.storm();
      for (const request of requests) request.cancel();
      if (!findings.isFailed()) await this.calm();
      if (!findings.isFailed()) this.#clientChecker.finish();
      if (!findings.isFailed()) this.documents.finish();
    });
  }

  /** Schedules the start of everything but the masters. */
  protected abstract begin(): void;

  protected storm(): Promise<void> {
    return this.pass(this.config.stormMs);
  }

  protected onEnded(place: number): void {
    this.intents.onEnded(place);
    this.clients.onEnded(place);
  }

  protected check(): boolean {
    for (let place = this.#touched.pop(); place !== undefined; place = this.#touched.pop()) {
      const master = this.masters[place];
      if (master !== undefined) this.checkMaster(master);
    }
    this.#clientChecker.settle();
    this.#watchChecker.settle();
    return this.findings.isFailed();
  }

  /** Runs one step of the calm. Fails the run if the goal is not reached in time. */
  protected async until(goal: string, holds: () => boolean): Promise<void> {
    const endMs = this.nowMs + calmBoundMs;
    while (!this.findings.isFailed() && !holds()) {
      if (this.nowMs < endMs) await this.pass(calmCheckMs);
      else this.findings.add("liveness", `never: ${goal}; ${this.describe()}`);
    }
  }

  /** Returns the place of the first of these masters that acts as the leader. */
  protected leader(among: readonly Master[] = this.masters): number | undefined {
    return among.find(({ member }) => member?.controlPlane.leader().isSelf === true)?.place;
  }

  /** Reads at a leader that is cut off, and writes at another master. No read may be stale. */
  protected async readAtIsolated(leader: number, writer: number, stepMs: number): Promise<void> {
    for (let step = 0; step < isolatedReadsCount && !this.findings.isFailed(); step += 1) {
      this.calmRequests.ask("get", leader);
      this.calmRequests.ask("clusterSettings", writer);
      await this.pass(stepMs);
    }
    this.coverage.count("isolated leader asked");
  }

  /** True once each of these masters has served a write and a read, and no request is open. */
  protected areServing(masters: readonly Master[]): boolean {
    return this.calmRequests.areServed(placesOf(masters)) && this.clients.openCount === 0;
  }

  /** Resumes ended watches at these masters. True once all have delivered the last version. */
  protected areWatchesDone(masters: readonly Master[]): boolean {
    const places = placesOf(masters);
    this.clients.keepWatching(places);
    const { version } = this.reference.state;
    return this.clients.watches.every(
      (watch) => places.includes(watch.place) && watch.version === version,
    );
  }

  #checkNodesRegularly(): void {
    this.world.after(nodesCheckMs, () => {
      this.nodes.check();
      this.#checkNodesRegularly();
    });
  }
}

export function placesOf(masters: readonly MasterPlace[]): number[] {
  return masters.map(({ place }) => place);
}
