/**
 * Helpers for tests of placement rules (allocation deciders). They set up nodes and settings, build
 * the input of a rule, which is called a "question", and format the decision of the rule.
 */
import { expect } from "vitest";
import { ClusterView } from "../../../src/master/placement/view/cluster-view.js";
import type {
  CopyQuestion,
  Decision,
  NodeQuestion,
} from "../../../src/master/placement/rules/decision.js";
import {
  noLeaderStats,
  type LeaderStats,
} from "../../../src/master/placement/view/leader-stats.js";
import { Loads } from "../../../src/master/placement/view/loads.js";
import type { NodeRegister } from "../../../src/master/state/commands/nodes.js";
import type { NodeIntentKind } from "../../../src/common/model/model.js";
import { intentSet, nodeRegister } from "../state/commands.js";
import type { StateFixture } from "../state/state-fixture.js";

/** Selects the shard copy to place, and supplies the node statistics. */
export interface QuestionOptions {
  /** Name of the index. */
  readonly name?: string;
  readonly shard?: number;
  /** Number of the copy within its shard. */
  readonly slot?: number;
  readonly leaderStats?: Partial<LeaderStats>;
  /** A callback that adds planned copies to `loads`, the numbers of copies on each node. */
  readonly planned?: (loads: Loads) => void;
}

/** Builds a rule's input for one copy. The default is slot 0 of shard 0 of the index `logs`. */
export function copyQuestion(cluster: StateFixture, options: QuestionOptions = {}): CopyQuestion {
  const { name = "logs", slot = 0, shard = 0 } = options;
  const view = new ClusterView(cluster.state, 0);
  const leaderStats = { ...noLeaderStats, ...options.leaderStats };
  const loads = new Loads(view, leaderStats);
  options.planned?.(loads);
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

/** Like {@link copyQuestion}, and adds the candidate node that the rule evaluates. */
export function nodeQuestion(
  cluster: StateFixture,
  nodeId: string,
  options: QuestionOptions = {},
): NodeQuestion {
  const node = cluster.state.nodes.get(nodeId);
  if (node === undefined) throw new Error(`no node ${nodeId}`);
  return { ...copyQuestion(cluster, options), node };
}

/**
 * Checks that a decision is well-formed, and returns it as a text: either "yes", or its fields as
 * "VERDICT CODE: TEXT (SETTING) @AT_MS". `atMs` is the time at which the decision may change.
 */
export function decisionText({ verdict, code, text, setting, atMs }: Decision): string {
  if (verdict === "yes") {
    expect({ code, text, setting, atMs }).toEqual({
      code: "ok",
      text: "",
      setting: undefined,
      atMs: undefined,
    });
    return "yes";
  }
  // The text must name the responsible setting with its value.
  if (setting !== undefined) expect(text).toContain(`${setting}=`);
  const settingText = setting === undefined ? "" : ` (${setting})`;
  const timeText = atMs === undefined ? "" : ` @${String(atMs)}`;
  return `${verdict} ${code}: ${text}${settingText}${timeText}`;
}

export interface RegistrationOptions {
  readonly tier?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly version?: string;
  readonly host?: string;
  readonly maxShards?: number;
}

/** Builds a data node's registration. Default: a separate host, and no shard limit (0). */
export function registerCommand(nodeId: string, options: RegistrationOptions = {}): NodeRegister {
  const { tier = "hot", labels = {}, version = "1.0.0", host = nodeId, maxShards = 0 } = options;
  return nodeRegister(nodeId, {
    bindAddr: host,
    attributes: { storageTier: tier, maxShards, simdEnabled: true, version, labels },
  });
}

/** Sets cluster settings. A value of null removes a setting. */
export function configure(
  cluster: StateFixture,
  changes: Readonly<Record<string, string | null>>,
): void {
  cluster.ok({ kind: "cluster.settings", changes });
}

/** Records an operator's request ("intent") for a node, such as a drain. It does not expire. */
export function setIntent(
  cluster: StateFixture,
  nodeId: string,
  intent: NodeIntentKind,
  overrides: { readonly replacementId?: string; readonly reason?: string } = {},
): void {
  // The default reason is a kernel upgrade.
  const { replacementId = "", reason = "kernel" } = overrides;
  cluster.ok(intentSet(nodeId, { intent, replacementId, owner: "ops", reason }));
}
