/**
 * Evaluates placement rules on a cluster built from commands, and formats each result as a line.
 */
import { expect } from "vitest";
import { ClusterView } from "../../../src/placement/view/cluster-view.js";
import type {
  CopyQuestion,
  Decision,
  NodeQuestion,
} from "../../../src/placement/rules/decision.js";
import { noLeaderStats, type LeaderStats } from "../../../src/placement/view/leader-stats.js";
import { Loads } from "../../../src/placement/view/loads.js";
import type { NodeRegister } from "../../../src/state/commands/nodes.js";
import type { NodeIntentKind } from "../../../src/state/model/model.js";
import { nodeRegister } from "../state/commands.js";
import type { StateFixture } from "../state/state-fixture.js";

/** The copy to evaluate, and the leader's data outside the state. */
export interface Asked {
  readonly name?: string;
  readonly shard?: number;
  readonly slot?: number;
  readonly leaderStats?: Partial<LeaderStats>;
  /** Decisions of the present plan. */
  readonly planned?: (loads: Loads) => void;
}

/** Defaults to the primary of shard 0 of the index `logs`, on a view at time 0. */
export function askCopy(cluster: StateFixture, asked: Asked = {}): CopyQuestion {
  const { name = "logs", slot = 0, shard = 0 } = asked;
  const view = new ClusterView(cluster.state, 0);
  const leaderStats = { ...noLeaderStats, ...asked.leaderStats };
  const loads = new Loads(view, leaderStats);
  asked.planned?.(loads);
  return {
    view,
    loads,
    leaderStats,
    key: `${name}/${String(shard)}`,
    index: cluster.index(name),
    shard: cluster.shard(name, shard),
    copy: cluster.copy(name, slot, shard),
  };
}

/** Like {@link askCopy}, but for one node. */
export function askNode(cluster: StateFixture, nodeId: string, asked: Asked = {}): NodeQuestion {
  const node = cluster.state.nodes.get(nodeId);
  if (node === undefined) throw new Error(`no node ${nodeId}`);
  return { ...askCopy(cluster, asked), node };
}

/** Formats all visible fields of a decision: `verdict code: text (setting) @atMs`. */
export function said({ verdict, code, text, setting, atMs }: Decision): string {
  if (verdict === "yes") {
    expect({ code, text, setting, atMs }).toEqual({ code: "ok", text: "" });
    return "yes";
  }
  // The text must name the responsible setting with its value.
  if (setting !== undefined) expect(text).toContain(`${setting}=`);
  const governed = setting === undefined ? "" : ` (${setting})`;
  return `${verdict} ${code}: ${text}${governed}${atMs === undefined ? "" : ` @${String(atMs)}`}`;
}

export interface NodeTraits {
  readonly tier?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly version?: string;
  readonly host?: string;
  readonly maxShards?: number;
}

/** Registers a data node with all capabilities, by default on a separate host. */
export function register(nodeId: string, traits: NodeTraits = {}): NodeRegister {
  const { tier = "hot", labels = {}, version = "1.0.0", host = nodeId, maxShards = 0 } = traits;
  return nodeRegister(nodeId, {
    bindAddr: host,
    attributes: { storageTier: tier, maxShards, simdEnabled: true, version, labels },
  });
}

/** Sets or removes cluster settings. */
export function configure(
  cluster: StateFixture,
  changes: Readonly<Record<string, string | null>>,
): void {
  cluster.ok({ kind: "cluster.settings", changes });
}

/** Sets a node's intent without an expiry, as the operator `ops`. */
export function intend(
  cluster: StateFixture,
  nodeId: string,
  intent: NodeIntentKind,
  more: { readonly replacementId?: string; readonly reason?: string } = {},
): void {
  const { replacementId = "", reason = "kernel" } = more;
  const asked = { nodeId, intent, replacementId, owner: "ops", reason, expiresAtMs: 0 };
  cluster.ok({ kind: "node.intent", ...asked });
}
