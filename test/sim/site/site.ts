/**
 * The simulated installation of the modes `move` and `disaster`: machines for Raft masters, masters
 * in Kubernetes mode (pods), the API server, data nodes, clients and checkers, all on one clock.
 */
import { MasterError } from "../../../src/common/base/errors.js";
import { type Backend, backendOf } from "../../../src/common/model/model.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import type { RequestFault } from "../../support/kubernetes/model-client.js";
import { ModelServer } from "../../support/kubernetes/model-server.js";
import { DataNodes, hostOf } from "../data-nodes.js";
import type { KubernetesMasterDeps } from "../kubernetes/master.js";
import { epochWallMs } from "../event-loop.js";
import type { Exit, MasterDeps } from "../master.js";
import { WorldRun } from "../world-run.js";
import { firstPodPlace, machinesCount, type SiteConfig } from "./config.js";
import { EntryChecker } from "./entry-checker.js";
import { History } from "./history.js";
import { Pod } from "./pod.js";
import { addressesAt } from "../member-options.js";
import { RaftMachine } from "./raft-machine.js";
import { SiteClients } from "./site-clients.js";
import type { MasterCall, SiteContext, WriteKind } from "./site-context.js";
import type { SiteMaster } from "./site-master.js";
import { Triggers } from "./triggers.js";

export class Site extends WorldRun<SiteConfig> implements SiteContext {
  readonly triggers: Triggers = new Triggers();
  readonly server: ModelServer;
  readonly nodes: DataNodes;
  readonly history: History;
  readonly entries: EntryChecker = new EntryChecker(this);
  readonly clients: SiteClients = new SiteClients(this);
  readonly masterDeps: MasterDeps & KubernetesMasterDeps;
  readonly machines: readonly RaftMachine[];
  readonly pods: readonly Pod[];
  readonly masters: readonly SiteMaster[];
  /** Messages of recent commands that failed or did not finish, by master. */
  readonly messages: Map<SiteMaster, Set<string>> = new Map<SiteMaster, Set<string>>();
  /** Listeners for the end of a process, with its place. */
  readonly onEnded: ((place: number) => void)[] = [];
  /** Listeners for a command or an exception that may undo a move or its cancellation. */
  readonly onReset: (() => void)[] = [];
  /** UUID of the simulated cluster. Empty until it is founded. */
  clusterUuid = "";
  /** Newest feature version of the release with which masters start from now on. */
  featureVersion: number = featureVersionMax;
  /** True after a fault has damaged a disk. Until then, no member may distrust its data. */
  isDiskDamaged = false;
  /** True after a fault has changed stored objects. Until then, no master may report damage. */
  isApiDamaged = false;
  lastTakeoverMs = 0;
  /** Version of the state in which the home of the cluster last changed. */
  movedVersion = 0;
  expectsExit: (master: SiteMaster, exit: Exit) => boolean = () => false;
  mayStart: (master: SiteMaster) => boolean = () => true;
  faultOfWrite: (master: SiteMaster, kind: WriteKind) => RequestFault = () => ({});
  /** Version of the state at the start of each lineage (see `RaftMachine.lineage`). */
  readonly #firstVersions = new Map<number, number>([[0, 0]]);
  /** Lineages whose masters report that the cluster is led in Kubernetes mode. */
  readonly #finishedLineages = new Set<number>();
  readonly #removedIds = new Set<number>();
  readonly #openCalls = new Set<{ readonly place: number; readonly onLost: () => void }>();
  readonly #touched = new Set<number>();
  #newest: { readonly version: number; readonly home: Backend };

  constructor(seed: number, config: SiteConfig) {
    super(seed, config);
    this.#newest = { version: 0, home: config.startsOn };
    const { world, findings, coverage, network, routes } = this;
    this.history = new History(findings);
    this.server = new ModelServer(() => epochWallMs + Math.floor(world.nowMs));
    network.tracksConnections = true;
    const shared = { seed, world, findings, coverage, network, routes };
    const machinePlaces = Array.from({ length: machinesCount }, (_, at) => at);
    const podPlaces = Array.from({ length: config.podsCount }, (_, at) => firstPodPlace + at);
    const masterAddresses = [...machinePlaces, ...podPlaces].map(
      (at) => addressesAt(at).grpcAddress,
    );
    this.nodes = new DataNodes(
      { all: config.dataNodesCount, go: 0 },
      { ...shared, masters: () => this.masters, masterAddresses, hostNode: hostOf(seed) },
    );
    this.masterDeps = {
      ...shared,
      config,
      server: this.server,
      checker: this.entries,
      dialDataNode: (from, loop, address) => this.nodes.dial(from, loop, address),
      wasRemoved: (memberId) => this.#removedIds.has(memberId),
      onTouched: (place) => this.#touched.add(place),
      onEnded: (place) => {
        this.#onEnded(place);
      },
    };
    this.machines = machinePlaces.map((place) => new RaftMachine(place, this));
    this.pods = podPlaces.map((place) => new Pod(place, this));
    this.masters = [...this.machines, ...this.pods];
  }

  noteMessage(master: SiteMaster, message: string): void {
    this.messages.set(master, (this.messages.get(master) ?? new Set<string>()).add(message));
  }

  /** False for a master without a cluster, or with the empty one that pods found before a move. */
  belongsToCluster({ member }: SiteMaster): boolean {
    const clusterUuid = member?.controlPlane.local().state.clusterUuid;
    return clusterUuid !== "" && clusterUuid === this.clusterUuid;
  }

  /** The running masters of the cluster, including those of a side that it has left. */
  reachable(side?: Backend): SiteMaster[] {
    return this.masters.filter(
      (one) => (side ?? one.side) === one.side && this.belongsToCluster(one),
    );
  }

  /** The Raft leader with the highest term, also if the cluster has moved away from it. */
  raftLeader(): RaftMachine | undefined {
    const epochOf = (one: RaftMachine): number => {
      const leader = one.member?.running?.replica.leader();
      if (leader?.isSelf !== true) return 0;
      return this.isObsolete(one) ? 0.5 : leader.epoch;
    };
    return this.machines
      .filter((one) => epochOf(one) > 0)
      .sort((a, b) => epochOf(b) - epochOf(a))[0];
  }

  /** Addresses of the members that the Raft leader knows. */
  raftPeers(): string[] {
    const members = this.raftLeader()?.member?.running?.replica.directory.members ?? [];
    return members.map(({ address }) => address);
  }

  podLeader(): Pod | undefined {
    return this.pods.find(({ member }) => member?.controlPlane.leader().isSelf === true);
  }

  /** True if masters in Kubernetes mode have continued the cluster of this machine. */
  isObsolete({ lineage }: RaftMachine): boolean {
    if (lineage !== undefined && this.#finishedLineages.has(lineage)) return true;
    const firstVersion = lineage === undefined ? undefined : this.#firstVersions.get(lineage);
    return firstVersion !== undefined && this.clients.kubernetesVersion > firstVersion;
  }

  /** True if the machine may belong to a Raft cluster that can still accept writes. */
  mayServe(machine: RaftMachine): boolean {
    if (machine.isUnused) return false;
    if (machine.lineage !== undefined) return !this.isObsolete(machine);
    return machine.fromKubernetes ? machine.hasWrittenLog : !machine.options.join;
  }

  /**
   * Allows the loss of the earlier writes that `kept` lacks. Only for a command that announces data
   * loss, and for the exceptions of the guarantees.
   */
  allowLoss(reason: string, kept: Parameters<History["allowLoss"]>[0]): void {
    this.note(`data may be lost: ${reason}`);
    this.coverage.count(`loss allowed: ${reason}`);
    this.history.allowLoss(kept);
    for (const listener of this.onReset) listener();
  }

  /** Call this if the cluster continues on the Kubernetes API with lower versions than before. */
  forgetVersions(): void {
    for (const [lineage, version] of this.#firstVersions) {
      if (version < this.clients.kubernetesVersion) this.#firstVersions.set(lineage, -1);
    }
    this.clients.kubernetesVersion = 0;
    this.movedVersion = 0;
    this.#newest = { version: 0, home: "kubernetes" };
  }

  /** Call this if the cluster has returned to a Raft master from which it had moved away. */
  reopen({ place }: SiteMaster): void {
    const lineage = this.machines[place]?.lineage ?? 0;
    this.#finishedLineages.delete(lineage);
    this.#firstVersions.set(lineage, this.clients.kubernetesVersion);
    this.#newest = { version: 0, home: "raft" };
  }

  /** Sends a call to a master. It is lost if the master does not run. */
  call<T>(master: SiteMaster, budgetMs: number, call: MasterCall<T>): void {
    const { loop, member, place } = master;
    const { send, onDone, onFailed, onLost = () => undefined } = call;
    if (loop === undefined || member === undefined) {
      onLost();
      return;
    }
    const open = { place, onLost };
    this.#openCalls.add(open);
    loop.run(() => {
      const options = { deadlineMs: loop.clock.monotonicMs() + budgetMs, origin: "sim" };
      send(member, options).then(
        (answer) => {
          if (this.#openCalls.delete(open)) onDone?.(answer, member);
        },
        (thrown: unknown) => {
          if (!this.#openCalls.delete(open)) return;
          const error = MasterError.from(thrown);
          this.findings.expect(error.code !== "internal", "internal error", () => {
            return `${master.name}: ${thrown instanceof Error ? String(thrown.stack) : error.message}`;
          });
          this.noteMessage(master, error.message);
          onFailed?.(error);
        },
      );
    });
  }

  onTakenOver(memberId: number, version: number): void {
    if (this.#firstVersions.has(memberId)) return;
    this.#firstVersions.set(memberId, version);
    this.lastTakeoverMs = this.world.nowMs;
  }

  /** Records an exit, and returns true if the mode expects it. */
  onExit(master: SiteMaster, exit: Exit): boolean {
    this.note(`${master.name} exits with status ${String(exit.code)}: ${exit.message}`);
    this.coverage.count(`master exited ${String(exit.code)}`);
    return this.expectsExit(master, exit);
  }

  #onEnded(place: number): void {
    this.note(`m${String(place)} has ended`);
    this.machines[place]?.disconnect();
    for (const open of this.#openCalls) {
      if (open.place === place && this.#openCalls.delete(open)) open.onLost();
    }
    for (const listener of this.onEnded) listener(place);
  }

  protected check(): boolean {
    for (const place of this.#touched) {
      const machine = this.machines[place];
      const pod = this.pods[place - firstPodPlace];
      if (machine !== undefined) this.#checkMachine(machine);
      if (pod !== undefined) {
        this.#followState(pod);
        this.entries.checkPod(pod);
      }
    }
    this.#touched.clear();
    return this.findings.isFailed();
  }

  #checkMachine(machine: RaftMachine): void {
    const running = machine.member?.running;
    if (running === undefined) return;
    if (machine.lineage === undefined) {
      const founder =
        machine.transport?.handlers.describe().bootstrapRecord?.members[0]?.memberId ?? 0;
      machine.lineage = this.#firstVersions.has(founder) ? founder : 0;
    }
    const { to, phase } = running.machine.state.cluster.backendMove ?? {};
    if (to === "kubernetes" && phase === "finished") this.#finishedLineages.add(machine.lineage);
    for (const memberId of running.replica.directory.removed) this.#removedIds.add(memberId);
    this.#followState(machine);
    this.entries.checkMachine(machine);
  }

  #followState(master: SiteMaster): void {
    const state = master.member?.controlPlane.local().state;
    if (state === undefined) return;
    if (this.clusterUuid === "" && master.side === this.config.startsOn) {
      this.clusterUuid = state.clusterUuid;
    }
    if (state.clusterUuid !== this.clusterUuid || state.version <= this.#newest.version) return;
    const home = backendOf(state);
    const hasChanged = home !== this.#newest.home;
    this.#newest = { version: state.version, home };
    if (!hasChanged) return;
    this.movedVersion = state.version;
    this.note(`${master.name} has the home ${home} at version ${String(state.version)}`);
    this.triggers.fire("closed", master);
  }
}
