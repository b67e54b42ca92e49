/** Compares what the product says with the truth, and then acts on it as an operator would. */
import { headingOf } from "../../../src/base/finding.js";
import type { ListDataNodesResponse__Output } from "../../../src/net/protocol/gen/quidditch/master/ListDataNodesResponse.js";
import type { ListDeletedIndicesResponse__Output } from "../../../src/net/protocol/gen/quidditch/master/ListDeletedIndicesResponse.js";
import type { ListNodeIntentsResponse__Output } from "../../../src/net/protocol/gen/quidditch/master/ListNodeIntentsResponse.js";
import type { PlanAllocationResponse__Output } from "../../../src/net/protocol/gen/quidditch/master/PlanAllocationResponse.js";
import type { SafeToRestartResponse__Output } from "../../../src/net/protocol/gen/quidditch/master/SafeToRestartResponse.js";
import { isActive } from "../../../src/state/model.js";
import { pick } from "../seeded.js";
import { type Action, type Scene, shardsOf, type Step } from "./scene.js";

/** Acknowledged documents of existing and restorable indices, as `uuid/shard/id`. */
export function protectedDocuments({ cluster, state, excused }: Scene): string[] {
  const uuids = new Set([
    ...[...state.indices.values()].map(({ uuid }) => uuid),
    ...[...state.tombstones.values()].flatMap(({ kept }) => kept?.uuid ?? []),
  ]);
  return [...cluster.acknowledged]
    .filter(
      ([, one]) =>
        uuids.has(one.indexUuid) && !excused.has(`${one.indexUuid}/${String(one.shard)}`),
    )
    .map(([key]) => key);
}

/** Destroys each node that a drain calls empty. */
async function destroyEmptyNodes(scene: Scene): Promise<void> {
  const { machines, findings } = scene;
  const answer = await scene.call<ListNodeIntentsResponse__Output>("ListNodeIntents", {});
  const empty = answer?.intents.find(
    ({ intent, progress }) =>
      progress?.is_empty === true && !machines.dead.has(intent?.node_id ?? ""),
  );
  const nodeId = empty?.intent?.node_id;
  if (nodeId === undefined) return;
  const own = machines.documentsOn(nodeId);
  const others = machines.ids.filter((id) => id !== nodeId).map((id) => machines.documentsOn(id));
  const last = protectedDocuments(scene).find(
    (key) => own.has(key) && !others.some((disk) => disk.has(key)),
  );
  findings.expect(last === undefined, "empty", () => `only ${nodeId} has ${last ?? ""}`);
  scene.coverage.count("claim: empty");
  if (machines.dead.size + 2 >= machines.ids.length) return;
  machines.dead.add(nodeId);
  machines.wipe(nodeId);
  scene.coverage.count("empty node destroyed");
}

function usableShards(scene: Scene, stopped: readonly string[]): string[] {
  const { machines } = scene;
  const serves = (nodeId: string): boolean =>
    machines.isUp(nodeId) && !stopped.includes(nodeId) && !scene.machines.isOpening(nodeId);
  return shardsOf(scene.state)
    .filter(({ shard }) => shard.copies.some((copy) => isActive(copy) && serves(copy.nodeId)))
    .map(({ index, shard }) => `${index.name}/${String(shard.number)}`);
}

async function stopSafeNodes(scene: Scene, { lastsMs }: Step): Promise<void> {
  const { machines, findings } = scene;
  const answer = await scene.call<SafeToRestartResponse__Output>("SafeToRestart", {});
  if (answer === undefined || answer.together.length === 0) return;
  const { together, cluster_version: version } = answer;
  if (machines.isKnown && version === scene.state.version) {
    const left = usableShards(scene, together);
    const lost = usableShards(scene, []).find((key) => !left.includes(key));
    findings.expect(
      lost === undefined,
      "safe",
      () => `${lost ?? ""} needs ${together.join(" or ")}`,
    );
    scene.coverage.count("claim: safe");
  }
  await Promise.all(together.map((nodeId) => machines.stop(nodeId)));
  await scene.wait(lastsMs);
  for (const nodeId of together) machines.start(nodeId);
}

/** Causes the loss that a plan describes. */
async function loseAsPlanned(scene: Scene, { random, lastsMs }: Step): Promise<void> {
  const { machines, findings, state } = scene;
  const nodeId = pick(random, machines.ids);
  const isSettled = shardsOf(state).every(({ shard }) =>
    shard.copies.every((copy) => copy.state === "STARTED"),
  );
  const request = { hypothetical: { remove_nodes: [nodeId] } };
  const { plan } =
    (await scene.call<PlanAllocationResponse__Output>("PlanAllocation", request)) ?? {};
  if (!plan || !isSettled || !machines.isKnown || scene.state !== state) return;
  const lostCount = shardsOf(state).filter(({ shard }) =>
    shard.copies.every((copy) => copy.nodeId === nodeId),
  ).length;
  findings.expect(plan.unusable_shards_count === lostCount, "plan", () => {
    return `${String(lostCount)} shards need ${nodeId}, not ${String(plan.unusable_shards_count)}`;
  });
  scene.coverage.count("claim: plan");
  machines.crash(nodeId);
  await scene.wait(lastsMs);
  machines.start(nodeId);
}

async function checkRestorable(scene: Scene): Promise<void> {
  const { machines, findings, cluster } = scene;
  const answer = await scene.call<ListDeletedIndicesResponse__Output>("ListDeletedIndices", {});
  if (!machines.isKnown || machines.ids.some((id) => scene.machines.isOpening(id))) return;
  const complete = answer?.indices.filter((one) => one.unavailable_shards_count === 0) ?? [];
  const held = machines.ids.flatMap((nodeId) => cluster.node(nodeId).heldShards());
  for (const { index_uuid: uuid } of complete) {
    const lost = scene.state.tombstones
      .get(uuid)
      ?.kept?.shards.find(
        ({ number, everStarted }) =>
          everStarted && !held.some((one) => one.indexUuid === uuid && one.shard === number),
      );
    findings.expect(
      lost === undefined,
      "restorable",
      () => `no node has ${uuid}/${String(lost?.number)}`,
    );
    scene.coverage.count("claim: restorable");
  }
}

/** Returns a reason why an operator must act, or undefined. */
function needOfAction({ state, machines }: Scene): string | undefined {
  const shards = shardsOf(state);
  const red = shards.find(({ shard }) => shard.everStarted && !shard.copies.some(isActive));
  if (red !== undefined) return `a shard of ${red.index.name} has no active copy`;
  const blocked = shards.find(
    ({ index }) => index.settings.custom["index.blocks.read_only_allow_delete"] === "true",
  );
  if (blocked !== undefined) return `${blocked.index.name} is blocked`;
  const down = [...state.nodes.keys()].find((nodeId) => !machines.isUp(nodeId));
  return machines.isKnown && down !== undefined ? `${down} is down` : undefined;
}

export async function checkStatus(scene: Scene): Promise<void> {
  const { state, findings } = scene;
  if (!scene.hasLeader) return;
  const { findings: found } = await scene.monitor.report(true);
  const answer = await scene.call<ListDataNodesResponse__Output>("ListDataNodes", {});
  if (!scene.isAt(state) || answer === undefined) return;
  const heading = headingOf(found);
  const need = needOfAction(scene);
  findings.expect(heading !== "ok" || need === undefined, "status", () => `ok, but ${need ?? ""}`);
  const isUsable = shardsOf(state).every(({ shard }) => shard.copies.some(isActive));
  findings.expect(
    heading !== "act now" || !isUsable,
    "status",
    () => `act now: ${found[0]?.text ?? ""}`,
  );
  const listed = [...answer.nodes, ...answer.stopped_nodes].map((node) => node.node_id);
  for (const { nodeId, kind } of state.intents.values()) {
    if (kind !== "restart" || state.absences.get(nodeId)?.cause !== "stopped") continue;
    findings.expect(listed.includes(nodeId), "status", () => `${nodeId} is not listed`);
    scene.coverage.count("claim: stopped");
  }
  scene.delays.noteFindings(found);
  scene.coverage.count(`status: ${heading}`);
}

/** Runs a command that `status` suggests for a node. */
async function followAdvice(scene: Scene, { random }: Step): Promise<void> {
  const { state } = scene;
  if (!scene.hasLeader) return;
  const { findings, pending } = await scene.monitor.report(true);
  const commands = [
    ...findings.flatMap((one) => one.commands),
    ...pending.map((one) => one.cancel_command),
  ];
  const ofNodes = commands.flatMap(
    (line) => /^node (undrain|remove) (\S+)$/.exec(line)?.slice(1).join(" ") ?? [],
  );
  if (ofNodes.length === 0 || scene.state !== state) return;
  const [verb, nodeId = ""] = pick(random, ofNodes).split(" ");
  const request = { node_id: nodeId, kind: "NODE_INTENT_KIND_DRAIN" };
  const answer = await (verb === "remove"
    ? scene.call("RemoveNode", { node_id: nodeId })
    : scene.call("ClearNodeIntent", request));
  if (!scene.isAt(state)) return;
  scene.findings.expect(
    answer !== undefined,
    "advice",
    () => `node ${verb ?? ""} ${nodeId} is rejected`,
  );
}

export const claimActions: Readonly<Record<string, Action>> = {
  destroyEmptyNodes,
  stopSafeNodes,
  loseAsPlanned,
  checkRestorable,
  followAdvice,
};

export const requiredOfClaims: readonly string[] = [
  ...["empty", "safe", "plan", "restorable", "stopped"].map((one) => `claim: ${one}`),
  ...["ok", "attention", "act now"].map((one) => `status: ${one}`),
  "empty node destroyed",
];
