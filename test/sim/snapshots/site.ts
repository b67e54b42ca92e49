/** A cluster with real handlers. Two of them can share the clock, violations and timeline. */
import { status } from "@grpc/grpc-js";

import { firstNumberOf } from "../../../src/common/base/unused-numbers.js";
import type { Controller } from "../../../src/master/leader/controller.js";
import type {
  RequestOf,
  ResponseOf,
  UnaryMethod,
} from "../../../src/common/net/protocol/methods.js";
import { statusOf, textOf } from "../../../src/node/library/call-error.js";
import type { ClusterState, IndexRecord } from "../../../src/common/model/model.js";
import { withoutUnfinishedSnapshots } from "../../../src/master/state/snapshots/outdated-jobs.js";
import { silentLogger } from "../../support/cluster/silent-logger.js";
import type { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import type { Logger } from "../../../src/common/base/log.js";
import { Client, documentIds, type History } from "../replication/clients.js";
import type { DocumentsConfig } from "../replication/config.js";
import { Scene } from "../replication/scene.js";
import { streamOf } from "../seeded.js";
import type { SnapshotsConfig } from "./config.js";
import { deposablePlane } from "./deposable-plane.js";
import {
  heldDeletionsKey,
  withHeldDeletions,
} from "../../../src/master/state/settings/held-deletions.js";
import { plainCaller } from "../../../src/common/security/access/callers.js";

const callDeadlineMs = 20_000;
const waitMsMax = 200_000;
export const announcedHoldMs: number = 72 * 3_600_000;

export type SiteConfig = DocumentsConfig & Pick<SnapshotsConfig, "leaderTuning">;

export class Site<Config extends SiteConfig = SnapshotsConfig> extends Scene {
  declare readonly config: Config;
  /** The text of the last error that a call has returned. */
  lastError = "";
  /** Time by which the wall clock of the masters is ahead. */
  clockLeadMs = 0;
  #depose: () => void;
  #clientsCount = 100;
  #restore = { sinceMs: -Infinity, isConfirmed: false };

  readonly #masterWallMs = (): number => this.wallMs + this.clockLeadMs;

  constructor(cluster: DevNodeCluster, config: Config, other?: Site) {
    super(cluster, config, other ? "m" : "n");
    const { findings, coverage, timeline } = other ?? this;
    Object.assign(this, { findings, coverage, timeline });
    cluster.controller.close();
    cluster.plane.useClock({ ...cluster.clock.pausable, wallMs: this.#masterWallMs });
    this.#depose = this.#startMaster();
  }

  get hasWrongClock(): boolean {
    return [this, ...this.nodes].some(({ clockLeadMs }) => clockLeadMs !== 0);
  }

  get wallMs(): number {
    return this.cluster.clock.wallMs();
  }

  /** Calls a real handler. Returns undefined after an error. */
  async call<Method extends UnaryMethod>(
    method: Method,
    request: RequestOf<Method>,
  ): Promise<ResponseOf<Method> | undefined> {
    const { signal } = new AbortController();
    const caller = {
      peerAddress: "admin:1",
      signal,
      deadlineMs: callDeadlineMs,
      identity: plainCaller(["admin"]),
    };
    const subject = `${this.state.clusterUuid.slice(0, 4)} ${method} ${JSON.stringify(request)}`;
    try {
      const response = await this.cluster.api(method, request, caller);
      this.note(subject);
      return response as ResponseOf<Method>;
    } catch (error) {
      this.lastError = textOf(error);
      this.note(`${subject}: ${this.lastError}`);
      if (statusOf(error) === status.UNKNOWN) throw error;
      return undefined;
    }
  }

  /** Repeats a call until it succeeds. */
  insist<Method extends UnaryMethod>(
    method: Method,
    request: RequestOf<Method>,
  ): Promise<ResponseOf<Method>> {
    return this.until(`${method} succeeds`, () => this.call(method, request));
  }

  /** Returns the first result that is neither false nor undefined. */
  async until<Result>(
    what: string,
    attempt: () => Promise<Result | false | undefined> | Result | false | undefined,
  ): Promise<Result> {
    const startMs = this.nowMs;
    for (;;) {
      const result = await attempt();
      if (result !== false && result !== undefined) return result;
      const waitedMs = this.nowMs - startMs;
      if (waitedMs > waitMsMax) this.findings.add("liveness", `waited in vain until ${what}`);
      await this.wait(50 + waitedMs / 4);
    }
  }

  /** The product would take the error of a check for a fault, and continue. */
  observe(check: () => void): void {
    try {
      check();
    } catch (error) {
      this.findings.add("crash", String(error instanceof Error ? error.stack : error));
    }
  }

  /** The faults of the network apply to the clients with the numbers 0 to 3. */
  client(history: History, index: IndexRecord = this.index, number?: number): Client {
    this.#clientsCount += 1;
    const { clock, random } = this.cluster;
    return new Client(this, {
      number: number ?? this.#clientsCount,
      history,
      index,
      random: streamOf(random.uint32(), "client"),
      routingAgeMsMax: 0,
      routerClock: clock,
      ids: () => documentIds,
      mustSucceed: () => false,
    });
  }

  /** Elects another master. The former leader keeps working until the caller closes it. */
  deposeLeader(): Controller {
    const { controller, plane } = this.cluster;
    this.note("the leader is deposed");
    this.#depose();
    plane.setLeading(false);
    this.#depose = this.#startMaster();
    plane.setLeading(true);
    return controller;
  }

  async restoreMasters(backup: ClusterState): Promise<void> {
    const { cluster, wallMs } = this;
    const random = cluster.random.uint32();
    const first = firstNumberOf({ highestKnown: backup.version, wallMs, random });
    const nodes = backup.nodes.sortedValues();
    this.note(`the masters continue with version ${backup.version}`);
    const counters = { epoch: first, version: first };
    const sinceMs = Math.max(wallMs, cluster.plane.nowMs());
    const settings = withHeldDeletions(backup.settings, sinceMs);
    const restored = { ...withoutUnfinishedSnapshots(backup), settings };
    await cluster.restore(restored, counters, { arrived: () => [...nodes] });
    this.#restore = { sinceMs, isConfirmed: false };
  }

  /** The call can take effect before its response, and after a restore that overtakes it. */
  async confirmDeletions(): Promise<void> {
    this.#restore.isConfirmed = true;
    await this.call("UpdateClusterSettings", { changes: [{ key: heldDeletionsKey }] });
    this.#restore.isConfirmed = true;
  }

  /** Must be called when a policy deletes something. */
  checkHold(subject: string): void {
    const { sinceMs, isConfirmed } = this.#restore;
    const { plane } = this.cluster;
    if (sinceMs === -Infinity) return;
    this.coverage.count(`deletion: after the ${isConfirmed ? "confirmation" : "hold"}`);
    const isAllowed = isConfirmed || plane.nowMs() >= sinceMs + announcedHoldMs;
    this.findings.expect(isAllowed, "old rule", () => `restored masters delete ${subject}`);
  }

  /** Returns the function that deposes it. */
  #startMaster(): () => void {
    const { cluster } = this;
    const controlPlane = deposablePlane(cluster.plane, cluster.clock);
    let network = cluster.networkOf("master");
    cluster.replaceMaster({
      seed: cluster.random.uint32(),
      controlPlane,
      network: { callNode: (call) => network.callNode(call) },
      options: { snapshotTuning: this.config.leaderTuning },
      log: this.#logger(),
      wallMs: this.#masterWallMs,
    });
    return () => {
      controlPlane.depose();
      network = cluster.networkOf("deposed");
    };
  }

  #logger(): Logger {
    const warn: Logger["warn"] = (fields, message) => {
      const text = `${message} ${Object.values(fields).map(textOf).join(" ")}`;
      this.note(`  master: ${text}`);
      if (/assert|TypeError|of undefined/i.test(text)) this.findings.add("crash", text);
    };
    const logger = { ...silentLogger, warn, error: warn, child: (): Logger => logger };
    return logger;
  }
}
