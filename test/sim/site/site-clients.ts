/** Clients that write and read at the masters of both sides, and report to the history. */
import type { ControlPlane } from "../../../src/master/cluster/control-plane.js";
import type { Command } from "../../../src/master/state/commands.js";
import type { Backend } from "../../../src/common/model/model.js";
import { indexCreate } from "../../support/state/commands.js";
import { nothingProposed } from "../client-checker.js";
import type { Request } from "../plan.js";
import type { SiteMaster } from "./site-master.js";
import type { SiteContext } from "./site-context.js";

const budgetMs = 3000;
/** Long enough for a call to outlast a restore of etcd. */
const patientBudgetMs = 15_000;
/** The simulated data nodes have no tier, so they would get no copy of an index with one. */
const indexSettings = {
  numberOfShards: 1,
  numberOfReplicas: 1,
  tiering: { defaultTier: "", tierRules: {} },
};

export interface AcknowledgedWrite {
  readonly master: SiteMaster;
  readonly sentMs: number;
  readonly version: number;
}

export class SiteClients {
  readonly onAcknowledged: ((write: AcknowledgedWrite) => void)[] = [];
  /** The acknowledged write that was sent last. */
  last: AcknowledgedWrite | undefined;
  /** Version of the last write that a master in Kubernetes mode has acknowledged. */
  kubernetesVersion = 0;
  readonly #site: SiteContext;

  constructor(site: SiteContext) {
    this.#site = site;
  }

  /** The side that accepted writes last. */
  get side(): Backend {
    return this.last?.master.side ?? this.#site.config.startsOn;
  }

  send({ kind, via, key }: Request): void {
    const { config } = this.#site;
    const masters = this.#site.reachable();
    const master = masters[via % Math.max(1, masters.length)];
    if (master === undefined) return;
    if (kind === "get" || kind === "local") this.read(master);
    else if (kind === "create" && config.dataNodesCount > 0) {
      const name = `i${String(key % config.indicesCount)}`;
      this.propose(master, indexCreate(name, indexSettings));
    } else this.write(master);
  }

  /** Proposes a command whose result is not checked. */
  propose(master: SiteMaster, command: Command): void {
    this.#site.call(master, budgetMs, {
      send: ({ controlPlane }, options) => controlPlane.propose(command, options),
    });
  }

  write(master: SiteMaster, { isPatient }: { isPatient?: boolean } = {}): void {
    const { history, world, coverage } = this.#site;
    const call = history.begin();
    const mark = history.newMark();
    const sentMs = world.nowMs;
    const command: Command = { kind: "cluster.settings", changes: { [mark]: "1" } };
    if (history.isExempt(master)) history.excuse(mark);
    this.#site.call(master, isPatient === true ? patientBudgetMs : budgetMs, {
      send: ({ controlPlane }, options) => controlPlane.propose(command, options),
      onDone: ({ result, version }, { controlPlane }) => {
        if (history.isExempt(master)) history.excuse(mark);
        else if (!result.ok) history.onRejected(mark);
        else if (this.#check(master, controlPlane)) {
          // A slow master may have applied more, even entries that only the source of a move has.
          history.onAnswer(master, call, { ...controlPlane.local().state, version }, mark);
          this.#onAcknowledged({ master, sentMs, version });
        }
      },
      onFailed: ({ code }) => {
        coverage.count(`write failed: ${code}`);
        if (nothingProposed.has(code) || code === "wrong_state") history.onRejected(mark);
      },
    });
  }

  read(master: SiteMaster, onAnswered: () => void = () => undefined): void {
    const { history, coverage } = this.#site;
    const call = history.begin();
    this.#site.call(master, budgetMs, {
      send: ({ controlPlane }, options) => controlPlane.read("linearizable", options),
      onDone: ({ state }) => {
        if (history.isExempt(master)) return;
        coverage.count(`read answered: ${master.side}`);
        history.onAnswer(master, call, state);
        onAnswered();
      },
    });
  }

  #check(master: SiteMaster, controlPlane: ControlPlane): boolean {
    const { clusterUuid } = controlPlane.local().state;
    const isSame = clusterUuid === this.#site.clusterUuid;
    this.#site.findings.expect(isSame, "one history", () => {
      return `${master.name} acknowledges a write in the other cluster ${clusterUuid}`;
    });
    return isSame;
  }

  #onAcknowledged(write: AcknowledgedWrite): void {
    const { master, sentMs, version } = write;
    const site = this.#site;
    site.coverage.count(`write acknowledged: ${master.side}`);
    site.note(`${master.name} acknowledges version ${String(version)}`);
    if (master.side === "kubernetes") this.kubernetesVersion = version;
    if (sentMs >= (this.last?.sentMs ?? 0)) {
      if (master.side !== this.side) site.coverage.count(`cluster moved to ${master.side}`);
      this.last = write;
    }
    for (const listener of this.onAcknowledged) listener(write);
  }
}
