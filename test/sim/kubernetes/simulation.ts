/**
 * One run of one seed in Kubernetes mode: a storm, in which everything of the plan happens while
 * nothing may go wrong, and a calm, in which some masters alone, and then all, must get on with the
 * work within a bounded time. One master is enough: there is no quorum here.
 */
import type { Random } from "../../../src/base/random.js";
import { calm } from "../../support/kubernetes/model-client.js";
import { ModelServer } from "../../support/kubernetes/model-server.js";
import { CalmRequests, calmRequestNoMin } from "../calm-requests.js";
import { ClientChecker } from "../client-checker.js";
import { Clients } from "../clients.js";
import { DataNodes } from "../data-nodes.js";
import { Documents } from "../documents.js";
import { isolated } from "../guard.js";
import { epochWallMs } from "../lane.js";
import type { Outcome } from "../mode.js";
import { SimNetwork } from "../network.js";
import { NodeIntents } from "../node-intents.js";
import { drawPlan, without, type Plan } from "../plan.js";
import { Reference } from "../reference.js";
import { Routes } from "../routes.js";
import { between, chance, streamOf } from "../seeded.js";
import { Coverage, Findings } from "../violation.js";
import { WatchChecker } from "../watch-checker.js";
import { World } from "../world.js";
import { drawKubernetesConfig, type KubernetesSwarmConfig } from "./config.js";
import { ApiFaults, type ApiFault } from "./faults.js";
import { addressOf, KubernetesMaster } from "./master.js";
import { StoredLog } from "./stored-log.js";

/** How long one step of the calm may take. */
const calmBoundMs = 60_000;
/** The state is compared with what is asked for this often. */
const calmLookMs = 100;
/** Who acts as primary is looked at this often. */
const nodesLookMs = 250;
/** How often a leader that is cut off is asked, and how long it waits between two questions. */
const isolatedSteps = 12;
const isolatedStepMs = 700;

/** Runs a seed, without the faults and requests that have one of the `dropped` numbers. */
export async function simulateKubernetes(
  seed: number,
  dropped: ReadonlySet<number>,
): Promise<Outcome> {
  const config = drawKubernetesConfig(seed);
  const simulation = new KubernetesSimulation(seed, config);
  const plan = without(drawPlan(seed, config), dropped);
  return isolated(
    () => simulation.run(plan),
    (label) => {
      simulation.findings.add("isolation", label);
    },
  );
}

class KubernetesSimulation {
  readonly findings: Findings;
  readonly #seed: number;
  readonly #config: KubernetesSwarmConfig;
  readonly #world = new World();
  readonly #coverage = new Coverage();
  readonly #random: Random;
  readonly #server: ModelServer;
  readonly #network: SimNetwork;
  readonly #reference: Reference;
  readonly #log: StoredLog;
  readonly #clientChecker: ClientChecker;
  readonly #watchChecker: WatchChecker;
  readonly #masters: readonly KubernetesMaster[];
  readonly #nodes: DataNodes;
  readonly #documents: Documents;
  readonly #clients: Clients;
  readonly #calmRequests: CalmRequests;
  readonly #intents: NodeIntents;
  readonly #faults: ApiFaults;
  /** Places in whose processes the present event ran something. */
  readonly #touched: number[] = [];
  /** The position of each place that was compared last. */
  readonly #compared = new Map<number, number>();
  /** Who led in each epoch. */
  readonly #leaders = new Map<number, number>();

  constructor(seed: number, config: KubernetesSwarmConfig) {
    this.#seed = seed;
    this.#config = config;
    this.#random = streamOf(seed, "simulation");
    const world = this.#world;
    const coverage = this.#coverage;
    this.findings = new Findings(
      () => world.nowMs,
      () => {
        world.stop();
      },
    );
    const findings = this.findings;
    this.#server = new ModelServer(() => epochWallMs + Math.floor(world.nowMs));
    const { latencyMinMs, latencyMeanMs } = config;
    this.#network = new SimNetwork({
      world,
      coverage,
      random: streamOf(seed, "wire"),
      conditions: {
        latencyMinMs,
        latencyMeanMs,
        lossRate: 0,
        repeatRate: 0,
        overtakes: false,
        extraDelayMs: 0,
      },
    });
    const routes = new Routes(this.#network);
    this.#reference = new Reference({ findings, coverage });
    this.#reference.found([]);
    const checked = { findings, coverage, reference: this.#reference };
    this.#log = new StoredLog(config.ringSize, checked);
    this.#server.onStored = (event) => {
      this.#log.onStored(event);
    };
    this.#clientChecker = new ClientChecker(checked);
    this.#watchChecker = new WatchChecker(checked);
    const places = Array.from({ length: config.mastersCount }, (_, place) => place);
    this.#nodes = new DataNodes(
      { all: config.dataNodesCount, go: 0 },
      {
        seed,
        world,
        findings,
        coverage,
        network: this.#network,
        routes,
        masters: () => this.#masters,
        masterAddresses: places.map(addressOf),
      },
    );
    this.#masters = places.map((place) => this.#makeMaster(place, routes));
    this.#documents = new Documents(seed, world, { ...checked, nodes: this.#nodes, routes });
    this.#clients = new Clients({
      config,
      coverage,
      masters: this.#masters,
      reference: this.#reference,
      checker: this.#clientChecker,
      watchChecker: this.#watchChecker,
      documents: this.#documents,
      nowMs: () => world.nowMs,
      writeBudgetMs,
    });
    this.#calmRequests = new CalmRequests(this.#clients, this.#random);
    this.#intents = new NodeIntents({
      masters: this.#masters,
      nodesCount: config.dataNodesCount,
      reference: this.#reference,
      coverage,
    });
    this.#faults = new ApiFaults({
      world,
      server: this.#server,
      masters: this.#masters,
      nodes: this.#nodes,
      intents: this.#intents,
      coverage,
      leader: () => this.#leader(this.#masters)?.place,
      calm: { ...calm, latencyMinMs, latencyMeanMs },
    });
  }

  async run(plan: Plan<ApiFault["kind"]>): Promise<Outcome> {
    const world = this.#world;
    for (const master of this.#masters) {
      world.after(between(this.#random, 0, 300), () => {
        master.start();
      });
    }
    world.after(0, () => {
      this.#nodes.start();
    });
    for (const fault of plan.faults) {
      world.after(fault.atMs, () => {
        this.#faults.inflict(fault);
      });
    }
    for (const request of plan.requests) {
      world.after(request.atMs, () => {
        this.#clients.send(request);
      });
    }
    this.#lookAtNodesOften();
    await world.run(this.#config.stormMs, () => this.#look());
    if (!this.findings.isFailed()) await this.#calm();
    if (!this.findings.isFailed()) this.#clientChecker.finish();
    if (!this.findings.isFailed()) this.#documents.finish();
    return {
      violation: this.findings.first,
      traceHash: world.trace.digest(),
      simulatedMs: world.nowMs,
      eventsCount: world.eventsCount,
      counts: this.#coverage.counts,
    };
  }

  /** Looks at what the last event touched. */
  #look(): boolean {
    const touched = this.#touched;
    for (let place = touched.pop(); place !== undefined; place = touched.pop()) {
      const master = this.#masters[place];
      if (master !== undefined) this.#lookAt(master);
    }
    this.#clientChecker.settle();
    this.#watchChecker.settle();
    return this.findings.isFailed();
  }

  /** Everybody has the state that was agreed upon, and one master leads in an epoch. */
  #lookAt({ place, member }: KubernetesMaster): void {
    const status = member?.status();
    if (member === undefined || status === undefined) return;
    const { epoch, isSelf } = member.controlPlane.leader();
    if (isSelf) {
      const known = this.#leaders.get(epoch);
      if (known === undefined) this.#coverage.count("leader elected");
      this.#leaders.set(epoch, status.memberId);
      this.findings.expect((known ?? status.memberId) === status.memberId, "one leader", () => {
        return `two masters lead in epoch ${String(epoch)}`;
      });
    }
    const { position } = status;
    if (this.#compared.get(place) === position) return;
    this.#compared.set(place, position);
    const agreed = this.#log.hashAt(position);
    this.findings.expect(status.stateHash === agreed, "equal states", () => {
      return `m${String(place)} has another state at position ${String(position)}`;
    });
  }

  #lookAtNodesOften(): void {
    this.#world.after(nodesLookMs, () => {
      this.#nodes.look();
      this.#lookAtNodesOften();
    });
  }

  /** Some masters alone first, then everybody. */
  async #calm(): Promise<void> {
    this.#faults.heal();
    this.#network.heal();
    this.#server.throttledCount = 0;
    const some = this.#masters.filter(() => chance(this.#random, 0.5));
    const core = some.length === 0 ? this.#masters.slice(0, 1) : some;
    for (const master of this.#masters) {
      if (core.includes(master)) master.start();
      else master.crash();
    }
    this.#nodes.reviveAll();
    await this.#until("some masters find a leader", () => this.#leader(core) !== undefined);
    await this.#until("each of some masters serves", () => this.#serve(core));
    await this.#until("some masters agree", () => this.#agree(core));
    const tidied = (): boolean => this.#intents.areGone(this.#leader(core)?.place);
    await this.#until("nothing is wanted of any node", tidied);
    for (const master of this.#masters) master.start();
    await this.#until("everybody finds a leader", () => this.#leader(this.#masters) !== undefined);
    await this.#isolateLeader();
    this.#calmRequests.startOver();
    this.#clients.keepWatching(placesOf(this.#masters));
    await this.#until("every master serves", () => this.#serve(this.#masters));
    await this.#until("everybody agrees", () => this.#agree(this.#masters));
    await this.#until("every watch has told the last version", () => this.#watchesAreDone());
  }

  /** Every call has an answer, and those of the calm the one that they ask for. */
  #serve(masters: readonly KubernetesMaster[]): boolean {
    return this.#calmRequests.areServed(placesOf(masters)) && this.#clients.openCount === 0;
  }

  #agree(masters: readonly KubernetesMaster[]): boolean {
    const { lastPosition } = this.#log;
    return masters.every(({ member }) => member?.status()?.position === lastPosition);
  }

  #watchesAreDone(): boolean {
    const places = placesOf(this.#masters);
    this.#clients.keepWatching(places);
    const { version } = this.#reference.state;
    return this.#clients.watches.every(
      (watch) => places.includes(watch.place) && watch.version === version,
    );
  }

  /** The leader is cut off while others write: nothing that it still answers may be old. */
  async #isolateLeader(): Promise<void> {
    const leader = this.#leader(this.#masters);
    const other = this.#masters.find((one) => one !== leader);
    if (leader === undefined || other === undefined) return;
    leader.client?.cut();
    for (let step = 0; step < isolatedSteps && !this.findings.isFailed(); step += 1) {
      this.#calmRequests.ask("get", leader.place);
      this.#calmRequests.ask("clusterSettings", other.place);
      await this.#world.run(this.#world.nowMs + isolatedStepMs, () => this.#look());
    }
    leader.client?.heal();
    this.#coverage.count("isolated leader asked");
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    if (this.findings.isFailed()) return;
    const endMs = this.#world.nowMs + calmBoundMs;
    while (!holds()) {
      if (this.#world.nowMs >= endMs) {
        this.findings.add("liveness", `never: ${what}; ${this.#describe()}`);
        return;
      }
      await this.#world.run(this.#world.nowMs + calmLookMs, () => this.#look());
      if (this.findings.isFailed()) return;
    }
  }

  #describe(): string {
    const masters = this.#masters.map(({ place, member }) => {
      const { epoch, nodeId } = member?.controlPlane.leader() ?? { epoch: 0, nodeId: "" };
      const at = String(member?.status()?.position ?? "nowhere");
      const why = member?.waitsBecause ?? "";
      return `m${String(place)} at ${at}, epoch ${String(epoch)} of ${nodeId} ${why}`;
    });
    return `${masters.join("; ")}; the log ends at ${String(this.#log.lastPosition)}`;
  }

  #leader(among: readonly KubernetesMaster[]): KubernetesMaster | undefined {
    return among.find(({ member }) => member?.controlPlane.leader().isSelf === true);
  }

  #makeMaster(place: number, routes: Routes): KubernetesMaster {
    const { driftMax } = this.#config;
    const random = streamOf(this.#seed, `clock ${String(place)}`);
    const clock = {
      rate: 1 + between(random, -driftMax, driftMax),
      wallOffsetMs: random.below(2000) - 1000,
    };
    return new KubernetesMaster(place, clock, {
      seed: this.#seed,
      config: this.#config,
      world: this.#world,
      server: this.#server,
      findings: this.findings,
      coverage: this.#coverage,
      routes,
      dialDataNode: (from, lane, address) => this.#nodes.dial(from, lane, address),
      onTouched: (touched) => {
        if (this.#touched.at(-1) !== touched) this.#touched.push(touched);
      },
      onEnded: (ended) => {
        this.#intents.onEnded(ended);
        this.#clients.onEnded(ended);
      },
    });
  }
}

/** Some callers give up soon, and must be told the truth then; those of the calm wait. */
function writeBudgetMs(requestNo: number): number {
  return requestNo >= calmRequestNoMin ? 8000 : 100 * 2 ** (requestNo % 7);
}

function placesOf(masters: readonly KubernetesMaster[]): number[] {
  return masters.map(({ place }) => place);
}
