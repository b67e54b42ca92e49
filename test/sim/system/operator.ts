/**
 * The actions of a careless operator. The tables are keyed by the methods of the API and by the
 * kinds of commands, so a new one does not compile without an entry.
 */
import type { wire } from "../../../src/common/net/protocol/load.js";
import type { ListSettingsHistoryResponse__Output } from "../../../src/common/generated/quidditch/master/ListSettingsHistoryResponse.js";
import type { PlanAllocationResponse__Output } from "../../../src/common/generated/quidditch/master/PlanAllocationResponse.js";
import type { MethodName } from "../../../src/common/net/protocol/methods.js";
import type { Command } from "../../../src/master/state/commands.js";
import { isActive } from "../../../src/common/model/model.js";
import { SimulatedRollout } from "../../support/cli/simulated-rollout.js";
import { aliasAdd, aliasRemove, indexAliases, tokenSet } from "../../support/state/commands.js";
import { chance, pick, wholeBetween } from "../seeded.js";
import { allowRebalanceKey } from "./balance.js";
import { allowRebalanceValues } from "./config.js";
import { restoreBackup } from "./faults.js";
import { mappingsOf } from "./memory.js";
import { type Action, indexNames, type Scene, shardsCountOf, type Step } from "./scene.js";

type AdminMethod = MethodName & NamesOf<typeof wire.AllocationAdmin.service>;
type NamesOf<Service> = keyof { [Name in keyof Service as string extends Name ? never : Name]: 0 };
/** The request of a call, or undefined if there is nothing to call it for. */
type Request = (scene: Scene, step: Step) => object | undefined;

const allocation = "cluster.routing.allocation";
const none: Request = () => ({});
const nodeOf = ({ machines }: Scene, { random }: Step): string => pick(random, machines.ids);
const named: Request = (_, { random }) => ({ index_name: pick(random, indexNames) });
const deleted: Request = ({ state }, { random }) => {
  const kept = state.tombstones.sortedValues().filter((one) => one.kept !== undefined);
  return kept.length === 0 ? undefined : { index: pick(random, kept).indexUuid };
};

function someDangling(
  { state }: Scene,
  { random }: Step,
): { indexName: string; indexUuid: string } | undefined {
  const all = state.nodes.sortedValues().flatMap(({ dangling }) => dangling);
  return all.length === 0 ? undefined : pick(random, all);
}

function rerouteCommand(scene: Scene, step: Step): object | undefined {
  const { index, shard } = scene.someShard(step.random) ?? {};
  if (index === undefined || shard === undefined) return undefined;
  const ref = { index_name: index.name, shard_id: shard.number };
  const [from, to] = [pick(step.random, shard.copies).nodeId || "n1", nodeOf(scene, step)];
  if (shard.everStarted && !shard.copies.some(isActive) && chance(step.random, 0.3)) {
    scene.excuse(index.uuid, shard.number);
    const kind = pick(step.random, ["allocate_stale_primary", "allocate_empty_primary"]);
    return { [kind]: { ...ref, node_id: to, accept_data_loss: true } };
  }
  return pick(step.random, [
    { move: { ...ref, from_node: from, to_node: to } },
    { cancel: { ...ref, node_id: from } },
    { swap_primary: ref },
    { allocate_replica: { ...ref, node_id: to } },
  ]);
}

/** A text says what calls the method instead. */
const adminRequests: Readonly<Record<AdminMethod, Request | string>> = {
  SetNodeIntent: (scene, step) => {
    const kind = pick(step.random, ["DRAIN", "DRAIN", "EXCLUDE", "RESTART", "RESTART", "REPLACE"]);
    const isLasting = kind === "DRAIN" && chance(step.random, 0.4);
    return {
      node_id: nodeOf(scene, step),
      kind: `NODE_INTENT_KIND_${kind}`,
      owner: "eve",
      replacement_id: kind === "REPLACE" ? nodeOf(scene, step) : "",
      expires_in_ms: isLasting ? 0 : 1000 + step.random.below(120_000),
    };
  },
  ClearNodeIntent: (scene, step) => ({
    node_id: nodeOf(scene, step),
    kind: "NODE_INTENT_KIND_DRAIN",
  }),
  ListNodeIntents: "claims.ts",
  WatchDrain: "nothing: it is a stream of the progress that ListNodeIntents returns",
  SafeToRestart: "claims.ts",
  Reroute: (scene, step) => {
    const command = rerouteCommand(scene, step);
    return command && { commands: [command], owner: "eve" };
  },
  RetryFailed: none,
  ExplainShard: named,
  PlanAllocation: "claims.ts",
  ApplyPlan: "applyPlan",
  ListMoves: none,
  GetClusterSettings: none,
  UpdateClusterSettings: (_, { random }) => ({
    changes: [
      { key: "cluster.routing.rebalance.enable", value: pick(random, ["all", "none"]) },
      { key: allowRebalanceKey, value: pick(random, allowRebalanceValues) },
    ],
  }),
  SetExpiringSettings: (scene, step) => {
    const [key, value] = pick(step.random, [
      [`${allocation}.enable`, pick(step.random, ["none", "primaries", "new_primaries"])],
      [`${allocation}.exclude._id`, nodeOf(scene, step)],
      [`${allocation}.total_shards_per_node`, "3"],
      [`${allocation}.node_concurrent_recoveries`, "1"],
      [`${allocation}.disk.threshold_enabled`, "false"],
      ["cluster.indices.keep_deleted_for", pick(step.random, ["0", "5s"])],
      [`cluster.blocks.${pick(step.random, ["read_only", "read_only_allow_delete"])}`, "true"],
      pick(step.random, [
        ["cluster.blocks.create_index", "true"],
        ["cluster.max_shards_per_node", "2"],
      ]),
    ]);
    const expiresInMs = 1000 + step.random.below(40_000);
    const changes = [{ key, value }];
    if (chance(step.random, 0.3)) {
      changes.push({ key: allowRebalanceKey, value: pick(step.random, allowRebalanceValues) });
    }
    return { changes, expires_in_ms: expiresInMs };
  },
  ListSettingsHistory: "claims.ts",
  RevertSettings: "revertSettings",
  OpenIndex: named,
  CloseIndex: named,
  ListDataNodes: none,
  ListIndices: none,
  ListShardFigures: none,
  RemoveNode: (scene, step) => ({ node_id: nodeOf(scene, step) }),
  ListRecoveries: none,
  AdoptIndex: (scene, step) => {
    const found = someDangling(scene, step);
    if (found === undefined) return undefined;
    scene.excuseIndex(found.indexName);
    const settings = { number_of_shards: shardsCountOf(found.indexName), number_of_replicas: 1 };
    return { index_name: found.indexName, index_uuid: found.indexUuid, settings };
  },
  AdoptAllIndices: () => ({ dry_run: true }),
  DiscardIndex: (scene, step) => {
    const found = someDangling(scene, step);
    if (found !== undefined) scene.excuseIndex(found.indexName);
    return found && { index_name: found.indexName, accept_data_loss: true };
  },
  ListDeletedIndices: "claims.ts",
  UndeleteIndex: deleted,
  PurgeIndex: deleted,
};

const indexRequests: Readonly<Partial<Record<MethodName, Request>>> = {
  CreateIndex: (_, { random }) => {
    const name = pick(random, indexNames);
    const settings = {
      number_of_shards: shardsCountOf(name),
      number_of_replicas: random.below(3),
      node_left_delayed_timeout_ms: pick(random, [0, 5000, 60_000, 60_000]),
      custom: {
        "index.auto_expand_replicas": pick(random, [
          ...Array<string>(6).fill("false"),
          "0-1",
          "0-all",
        ]),
      },
    };
    return { index_name: name, settings, mappings: mappingsOf(name), wait_for_active_shards: 0 };
  },
  DeleteIndex: (scene, step) => (step.amount < 0.6 ? named(scene, step) : undefined),
};

const template = { template: "component", name: "t" } as const;

/** These commands need lost masters and stored records. That mode requires them instead. */
const ofDisasters = "the mode documents";
/** These commands need a repository. */
const ofSnapshots = "the mode snapshots";
const ofLifecycle = "the mode lifecycle";
const otherModes: readonly unknown[] = [ofDisasters, ofSnapshots, ofLifecycle];

/** An action that proposes the command, or a text that says what causes it. */
const commandActions: Readonly<Record<Command["kind"], Action | string>> = {
  "cluster.init": "the start",
  "cluster.upgrade": "the start",
  // Only the entries of a move that is taken back. The mode `move` runs the move itself.
  "cluster.move": async (scene) => {
    await scene.propose({ kind: "cluster.move", to: "kubernetes" });
    await scene.propose({ kind: "cluster.move", to: "raft" });
  },
  "cluster.moveStep": async (scene) => {
    await scene.propose({ kind: "cluster.moveStep", event: { step: "request" } });
    await scene.propose({ kind: "cluster.moveStep", event: { step: "cancel" } });
  },
  "cluster.adopt": ofDisasters,
  "cluster.adopted": ofDisasters,
  "cluster.backedUp": "backUp",
  "cluster.settings": "UpdateClusterSettings",
  "cluster.revertSettings": "RevertSettings",
  "cluster.expireSettings": "the leader",
  "node.register": "a node",
  "node.unregister": "a node",
  "node.remove": "RemoveNode",
  "node.verdict": "the leader",
  "node.dangling": "the leader",
  "node.coordinationCall": "the leader",
  "node.intent": "SetNodeIntent",
  "node.intentClear": "ClearNodeIntent",
  "node.intentNoted": "the leader",
  "index.create": "CreateIndex",
  "index.adopt": "AdoptIndex",
  "index.guess": ofDisasters,
  "index.switchFormat": ofDisasters,
  "index.restore": ofSnapshots,
  "repository.set": ofSnapshots,
  "repository.identify": ofSnapshots,
  "repository.delete": ofSnapshots,
  "snapshot.create": ofSnapshots,
  "snapshot.start": ofSnapshots,
  "snapshot.finish": ofSnapshots,
  "snapshot.delete": ofSnapshots,
  "snapshot.deleted": ofSnapshots,
  "snapshotPolicy.set": ofSnapshots,
  "snapshotPolicy.enable": ofSnapshots,
  "snapshotPolicy.delete": ofSnapshots,
  "snapshotPolicy.ran": ofSnapshots,
  "stream.delete": ofLifecycle,
  "lifecyclePolicy.set": ofLifecycle,
  "lifecyclePolicy.delete": ofLifecycle,
  "lifecycle.add": ofLifecycle,
  "lifecycle.remove": ofLifecycle,
  "lifecycle.change": ofLifecycle,
  "lifecycle.retry": ofLifecycle,
  "lifecycle.step": ofLifecycle,
  "index.reconcile": ofDisasters,
  "index.discard": "DiscardIndex",
  "index.delete": "DeleteIndex",
  "index.undelete": "UndeleteIndex",
  "index.purge": "PurgeIndex",
  "index.state": "CloseIndex",
  "index.settings": (scene, { random }) =>
    scene.propose({
      kind: "index.settings",
      name: pick(random, indexNames),
      patch: { numberOfReplicas: wholeBetween(random, 0, 2) },
    }),
  "index.aliases": (scene, { random }) => {
    const change = pick(random, [aliasAdd, aliasRemove]);
    const otherIndices = [...scene.state.indices.sortedKeys()].filter(() => chance(random, 0.5));
    return scene.propose(
      indexAliases({ ...change(pick(random, indexNames), "all"), otherIndices }),
    );
  },
  "index.mappings": (scene, { random, no }) => {
    const mapping = JSON.stringify({ properties: { [`f${String(no)}`]: { type: "keyword" } } });
    return scene.propose({ kind: "index.mappings", name: pick(random, indexNames), mapping });
  },
  "token.set": (scene, { random }) => {
    const limited = chance(random, 0.5) && { indices: [pick(random, indexNames)] };
    return scene.propose(tokenSet("t", random.below(16).toString(16), { ...limited }));
  },
  "token.limit": (scene, { random }) =>
    scene.propose({ kind: "token.limit", name: "t", indices: [`${pick(random, indexNames)}*`] }),
  "token.delete": (scene) => scene.propose({ kind: "token.delete", name: "t" }),
  "template.set": (scene) =>
    scene.propose({ kind: "template.set", ...template, body: '{"template":{}}', mustBeNew: false }),
  "template.delete": (scene) =>
    scene.propose({ kind: "template.delete", template: "component", names: ["t"] }),
  "shard.assign": "the leader",
  "shard.noPlace": "the leader",
  "shard.outdated": "the leader",
  "shard.retry": "RetryFailed",
  "shard.started": "a node",
  "shard.failed": "a node",
  "shard.missing": "the leader",
  "shard.cleaned": "the leader",
};

const rollouts = new WeakMap<Scene, SimulatedRollout>();

export function rolloutOf(scene: Scene): SimulatedRollout | undefined {
  return rollouts.get(scene);
}

const compositeActions: Readonly<Record<string, Action>> = {
  applyPlan: async (scene) => {
    const request = { hypothetical: {} };
    const answer = await scene.call<PlanAllocationResponse__Output>("PlanAllocation", request);
    if (answer?.plan) await scene.call("ApplyPlan", { plan_id: answer.plan.plan_id, owner: "eve" });
  },
  revertSettings: async (scene) => {
    const request = { prefixes: ["cluster.routing.rebalance"] };
    const history = await scene.call<ListSettingsHistoryResponse__Output>(
      "ListSettingsHistory",
      request,
    );
    const versions = history?.changes.map(({ version }) => version) ?? [];
    if (versions.length > 0) await scene.call("RevertSettings", { version: Math.max(...versions) });
  },
  // An index that is younger than the restored backup is left on the nodes, and can be adopted.
  adoptAfterRestore: async (scene, step) => {
    const name = indexNames.find((one) => !scene.state.indices.has(one));
    if (name === undefined || !scene.hasLeader || step.amount > 0.5) return;
    const backup = scene.state;
    await scene.createIndex(name, 1);
    await scene.wait(3000);
    await restoreBackup(scene, backup);
    await scene.wait(8000);
    await operatorActions["AdoptIndex"]?.(scene, step);
  },
  rollout: (scene, { random }) => {
    const running = rollouts.get(scene);
    if (running !== undefined && running.exit === undefined) return;
    scene.note("a rollout starts");
    const line = "--yes --allow-downtime --expires 3m --timeout 10m -- restart {node}";
    const rollout = new SimulatedRollout(scene.cluster, line, async (nodeId) => {
      await scene.machines.stop(nodeId);
      await scene.wait(random.below(8000));
      scene.machines.start(nodeId);
      scene.coverage.count("node restarted by a rollout");
      return undefined;
    });
    rollouts.set(scene, rollout);
  },
};

function callsOf(requests: Readonly<Record<string, Request | string>>): [string, Action][] {
  return Object.entries(requests).flatMap(([method, requestOf]): [string, Action][] => {
    if (typeof requestOf === "string") return [];
    const action: Action = (scene, step) => {
      const request = requestOf(scene, step);
      return request && scene.call(method, request);
    };
    return [[method, action]];
  });
}

export const operatorActions: Readonly<Record<string, Action>> = {
  ...Object.fromEntries(callsOf({ ...adminRequests, ...indexRequests })),
  ...Object.fromEntries(
    Object.entries(commandActions).filter(
      (one): one is [string, Action] => typeof one[1] !== "string",
    ),
  ),
  ...compositeActions,
};

/** Each of these must succeed in a large batch. */
export const requiredOfOperator: readonly string[] = [
  ...Object.keys({ ...adminRequests, ...indexRequests })
    .filter((method) => method !== "WatchDrain")
    .map((method) => `method: ${method}`),
  ...Object.entries(commandActions)
    .filter(([, cause]) => !otherModes.includes(cause))
    .map(([kind]) => `command: ${kind}`),
];
