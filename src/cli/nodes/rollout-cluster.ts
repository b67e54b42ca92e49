/**
 * The calls to the masters that `node rollout` (rollout.ts) needs to restart all data nodes. All
 * are idempotent, so they are retried after a change of leader. An intent is a drain, exclusion,
 * replacement or restart that the cluster stores for a data node, and an announcement is a restart
 * intent.
 */
import { FatalError, refusedExit } from "../../common/base/errors.js";
import { splitAddress } from "../../common/base/host-port.js";
import { pause } from "../../common/host/pause.js";
import type { DataNode__Output } from "../../common/generated/quidditch/master/DataNode.js";
import type { NodeIntent__Output } from "../../common/generated/quidditch/master/NodeIntent.js";
import type { SafeToRestartResponse__Output } from "../../common/generated/quidditch/master/SafeToRestartResponse.js";
import type { RequestOf } from "../../common/net/protocol/methods.js";
import { recordPrefix, type RolloutRecord } from "../../common/model/rollout-record.js";
import { type CommandContext, readAllPages, shortBudgetMs } from "../context.js";
import { indicesPerPageCount, nodesPerPageCount, rolloutLimits } from "../limits.js";
import type { MasterClient, ChangeMethod } from "../connection/master-client.js";
import { processMark, recordChanges } from "./rollout-record.js";
import { firstNamesText } from "../output/table.js";
import { isTemporary, isRefusal } from "../connection/call-failures.js";

export interface RolloutContext extends Omit<CommandContext, "client" | "connection"> {
  readonly client: Pick<MasterClient, "read" | "changeNow" | "rotate">;
}

export interface RolloutNode {
  readonly nodeId: string;
  readonly host: string;
  readonly zone: string;
  /** Hash of the node's `process_id`, an opaque text that changes at each restart of the node. */
  readonly process: string;
  /** True if the node is healthy and has reported its shards to the current leader. */
  readonly isUp: boolean;
  /** True if the node supports peer recovery. */
  readonly canCopy: boolean;
  readonly activeCopiesCount: number;
  readonly incomingCount: number;
  readonly outgoingCount: number;
}

/** The parts of the cluster state that one check of a rollout reads. */
export interface Snapshot {
  /**
   * Registered data nodes, sorted by node ID. A node that has stopped normally is missing, because
   * it has unregistered.
   */
  readonly nodes: ReadonlyMap<string, RolloutNode>;
  /** The `reason` of each announced restart, by node ID. */
  readonly restarts: ReadonlyMap<string, string>;
  /** Nodes that are being drained or replaced, or were removed. */
  readonly leaving: ReadonlySet<string>;
  /** The cluster settings that store the {@link RolloutRecord}. */
  readonly stored: ReadonlyMap<string, string>;
}

export interface Announcement {
  readonly reason: string;
  /**
   * Reason of an existing announcement that may be overwritten. `announce` returns false if the
   * node has an announcement whose reason is neither `replaces` nor `reason`.
   */
  readonly replaces: string;
  readonly expiresInMs: number;
}

const awarenessKey = "cluster.routing.allocation.awareness.attributes";
const restartKind = "NODE_INTENT_KIND_RESTART";
const checkCommand = "node intents";

export class RolloutCluster {
  readonly #context: RolloutContext;
  #reachableSinceMs: number | undefined;

  constructor(context: RolloutContext) {
    this.#context = context;
  }

  /**
   * Time for which the masters have been reachable: since the last call that needed a retry, or
   * else since the first call.
   */
  get reachableMs(): number {
    const nowMs = this.#context.clock.monotonicMs();
    return nowMs - (this.#reachableSinceMs ?? nowMs);
  }

  /**
   * Reads intents before nodes, because an intent is removed after its node has returned. If the
   * nodes were read first, a node that returns between the two reads would appear to be down
   * without an intent.
   */
  async snapshot(): Promise<Snapshot> {
    const { client } = this.#context;
    const prefixes = [recordPrefix, awarenessKey];
    const { settings } = await this.#call((ms) =>
      client.read("GetClusterSettings", { prefixes }, ms),
    );
    const listed = await this.#call((ms) => client.read("ListNodeIntents", {}, ms));
    const intents = listed.intents.flatMap(({ intent }) => intent ?? []);
    const all = await readAllPages("nodes", nodesPerPageCount, (page) =>
      this.#call((ms) => client.read("ListDataNodes", page, ms)),
    );
    const awareness = settings.find(({ key }) => key === awarenessKey)?.value ?? "";
    const zoneLabel = /[^,\s]+/.exec(awareness)?.[0] ?? "zone";
    const nodes = all.nodes.map((node) => toNode(node, zoneLabel));
    const restarts = intents.filter(({ kind }) => kind === restartKind);
    const stored = settings.filter(({ key }) => key.startsWith(recordPrefix));
    return {
      nodes: new Map(nodes.map((node) => [node.nodeId, node])),
      restarts: new Map(restarts.map((intent) => [intent.node_id, intent.reason])),
      leaving: new Set([
        ...intents.filter(isEmptying).map((intent) => intent.node_id),
        ...all.removed_node_ids,
      ]),
      stored: new Map(stored.map(({ key, value }) => [key, value])),
    };
  }

  /**
   * Returns the result of the masters' safety check, which lists the nodes that can be down
   * together, or undefined if one of the nodes has left the cluster.
   */
  async advice(nodeIds: readonly string[]): Promise<SafeToRestartResponse__Output | undefined> {
    const request = { node_ids: [...nodeIds] };
    try {
      return await this.#call((ms) => this.#context.client.read("SafeToRestart", request, ms));
    } catch (thrown) {
      if (isRefusal(thrown) && thrown.message.includes("node not found")) return undefined;
      throw thrown;
    }
  }

  /**
   * Counts the inactive copies of the indices that were created at or before the wall-clock time
   * `untilMs`. Also returns the creation time of the newest of these indices.
   */
  async missingCopies(untilMs: number): Promise<{ count: number; newestIndexAtMs: number }> {
    const { client } = this.#context;
    const { indices } = await readAllPages("indices", indicesPerPageCount, (page) =>
      this.#call((ms) => client.read("ListIndices", page, ms)),
    );
    const missing = { count: 0, newestIndexAtMs: 0 };
    for (const index of indices) {
      if (index.created_at_ms > untilMs) continue;
      missing.count += index.copies_count - index.active_copies_count;
      missing.newestIndexAtMs = Math.max(missing.newestIndexAtMs, index.created_at_ms);
    }
    return missing;
  }

  /** Announces a restart, or returns false if the node has a conflicting announcement. */
  async announce(nodeId: string, announcement: Announcement): Promise<boolean> {
    const request = {
      node_id: nodeId,
      kind: restartKind,
      owner: this.#context.userName,
      reason: announcement.reason,
      replaces_reason: announcement.replaces,
      expires_in_ms: Math.ceil(announcement.expiresInMs),
    } as const;
    try {
      await this.#change("SetNodeIntent", request);
      return true;
    } catch (thrown) {
      if (isRefusal(thrown) && thrown.message.includes("has another intent")) return false;
      throw thrown;
    }
  }

  async release(nodeId: string): Promise<void> {
    await this.#change("ClearNodeIntent", { node_id: nodeId, kind: restartKind });
  }

  /** Stores the record, or removes it if `record` is undefined. */
  async store(record: RolloutRecord | undefined, { stored }: Snapshot): Promise<void> {
    const changes = recordChanges(record, stored);
    if (changes.length > 0) await this.#change("UpdateClusterSettings", { changes });
  }

  async #change<M extends ChangeMethod>(method: M, request: RequestOf<M>): Promise<void> {
    const { client } = this.#context;
    await this.#call((budgetMs) => client.changeNow(method, request, { budgetMs, checkCommand }));
  }

  /**
   * Retries temporary errors, but only if an earlier call has succeeded, so that a wrong endpoint
   * fails at once.
   */
  async #call<T>(send: (budgetMs: number) => Promise<T>): Promise<T> {
    const { clock, client, terminal, endMs = Infinity } = this.#context;
    const deadlineMs = Math.min(endMs, clock.monotonicMs() + rolloutLimits.leaderWaitMs);
    for (let isFirstAttempt = true; ; isFirstAttempt = false) {
      try {
        const response = await send(shortBudgetMs(this.#context));
        if (!isFirstAttempt || this.#reachableSinceMs === undefined) {
          this.#reachableSinceMs = clock.monotonicMs();
        }
        return response;
      } catch (thrown) {
        const isLate = clock.monotonicMs() + rolloutLimits.checkIntervalMs >= deadlineMs;
        if (!isTemporary(thrown) || isLate || this.#reachableSinceMs === undefined) throw thrown;
      }
      if (isFirstAttempt) terminal.err("waiting for a leader");
      client.rotate();
      await pause(clock, rolloutLimits.checkIntervalMs);
    }
  }
}

function isEmptying({ kind }: NodeIntent__Output): boolean {
  return kind === "NODE_INTENT_KIND_DRAIN" || kind === "NODE_INTENT_KIND_REPLACE";
}

function toNode(node: DataNode__Output, zoneLabel: string): RolloutNode {
  if (node.process_id === undefined) {
    const text = "a master runs an older release that cannot detect restarts: upgrade all masters";
    throw new FatalError(refusedExit, text);
  }
  const isHealthy = ["NODE_STATUS_HEALTHY", "NODE_STATUS_DEGRADED"].includes(node.status);
  return {
    nodeId: node.node_id,
    host: splitAddress(node.address).host,
    zone: new Map(Object.entries(node.labels)).get(zoneLabel) ?? "",
    process: processMark(node.process_id),
    isUp: isHealthy && node.is_ready,
    canCopy: node.capabilities.includes("peer_recovery"),
    activeCopiesCount: node.primaries_count + node.replicas_count - node.incoming_count,
    incomingCount: node.incoming_count,
    outgoingCount: node.outgoing_count,
  };
}

export function nodesText(nodeIds: readonly string[]): string {
  return firstNamesText(nodeIds.slice(0, rolloutLimits.nodesShownCount), nodeIds.length);
}
