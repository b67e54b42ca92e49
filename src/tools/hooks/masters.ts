/** The calls that the hooks of the chart send to the masters. */
import type { MasterClient } from "../../cli/connection/master-client.js";
import type { DataNode__Output as DataNode } from "../../common/generated/quidditch/master/DataNode.js";
import type { DrainProgress__Output as Progress } from "../../common/generated/quidditch/master/DrainProgress.js";
import type { NodeIntent__Output as Intent } from "../../common/generated/quidditch/master/NodeIntent.js";

export type { DataNode, Progress };
export type Client = Pick<MasterClient, "read" | "change">;

export interface Risk {
  readonly text: string;
  /** True if a shard at risk has replicas, which can still return. */
  readonly hasReplicas: boolean;
}

export const restartKind = "NODE_INTENT_KIND_RESTART";
export const drainKind = "NODE_INTENT_KIND_DRAIN";
type Kind = typeof restartKind | typeof drainKind;

/** The owner of all intents that the hooks set. They never change the intent of an operator. */
const owner = "kubernetes";
/** The API server waits 10 s for a review, which has up to four calls. */
const budgetMs = 2_000;
const change = { budgetMs, checkCommand: "node intents" };

export function isRunning({ status }: DataNode): boolean {
  return status !== "NODE_STATUS_OFFLINE";
}

export function intentOf(node: DataNode, kind: Kind): Intent | undefined {
  return node.intents.find((intent) => intent.kind === kind);
}

export function ownIntentOf(node: DataNode, kind: Kind): Intent | undefined {
  const intent = intentOf(node, kind);
  return intent?.owner === owner ? intent : undefined;
}

/** Each method throws a FatalError if no leader responds, or if it rejects the call. */
export class Masters {
  readonly #client: Client;

  constructor(client: Client) {
    this.#client = client;
  }

  /** Includes the stopped nodes that the cluster expects back. */
  async dataNodes(): Promise<DataNode[]> {
    const nodes = new Map<string, DataNode>();
    let token = "";
    do {
      const page = await this.#client.read("ListDataNodes", { page_token: token }, budgetMs);
      for (const node of [...page.stopped_nodes, ...page.nodes]) nodes.set(node.node_id, node);
      token = page.next_page_token;
    } while (token !== "");
    return [...nodes.values()];
  }

  /** Returns undefined if the node can restart while all announced restarts happen, too. */
  async riskOf(nodeId: string): Promise<Risk | undefined> {
    const response = await this.#client.read("SafeToRestart", { node_ids: [nodeId] }, budgetMs);
    if (response.together.includes(nodeId)) return undefined;
    const [node] = response.nodes;
    const [shard] = node?.shards_at_risk ?? [];
    const example = shard === undefined ? "" : `, such as [${shard.index_name}][${shard.shard_id}]`;
    return {
      text: `a restart of ${nodeId} is not safe now: ${node?.why}${example}`,
      hasReplicas: node?.has_replicated_risk === true,
    };
  }

  async intents(): Promise<{ intent: Intent; isOwn: boolean; progress: Progress | null }[]> {
    const { intents } = await this.#client.read("ListNodeIntents", {}, budgetMs);
    return intents.flatMap(({ intent, progress }) =>
      intent === null ? [] : { intent, isOwn: intent.owner === owner, progress },
    );
  }

  /** Fails if the node has an announcement whose reason is not `replaced`. */
  async announce(nodeId: string, replaced: string, reason: string, forMs: number): Promise<void> {
    const intent = { node_id: nodeId, kind: restartKind, owner, reason } as const;
    const request = { ...intent, expires_in_ms: forMs, replaces_reason: replaced };
    await this.#client.change("SetNodeIntent", request, change);
  }

  async drain(nodeId: string, reason: string): Promise<void> {
    const request = { node_id: nodeId, kind: drainKind, owner, reason } as const;
    await this.#client.change("SetNodeIntent", request, change);
  }

  async undrain(nodeId: string): Promise<void> {
    await this.#client.change("ClearNodeIntent", { node_id: nodeId, kind: drainKind }, change);
  }

  async removeNode(nodeId: string): Promise<void> {
    await this.#client.change("RemoveNode", { node_id: nodeId }, change);
  }
}
