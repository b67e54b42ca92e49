/** Compares what the product says with the truth, and then acts on it as an operator would. */
import type { ListDeletedIndicesResponse__Output } from "../../../src/common/generated/quidditch/master/ListDeletedIndicesResponse.js";
import type { ListNodeIntentsResponse__Output } from "../../../src/common/generated/quidditch/master/ListNodeIntentsResponse.js";
import type { ListSettingsHistoryResponse__Output } from "../../../src/common/generated/quidditch/master/ListSettingsHistoryResponse.js";
import type { PlanAllocationResponse__Output } from "../../../src/common/generated/quidditch/master/PlanAllocationResponse.js";
import type { SafeToRestartResponse__Output } from "../../../src/common/generated/quidditch/master/SafeToRestartResponse.js";
import { isActive } from "../../../src/common/model/model.js";
import { recordPrefix } from "../../../src/common/model/rollout-record.js";
import type { AcknowledgedWrite } from "../../support/devnode/dev-node-cluster.js";
import { pick } from "../seeded.js";
import { type Action, type Scene, shardsOf, type Step } from "./scene.js";

/** Acknowledged documents of existing and restorable indices, and of the `others`. */
export function protectedDocuments(
  scene: Scene,
  others: readonly string[] = [],
): AcknowledgedWrite[] {
  const { cluster, state } = scene;
  const uuids = new Set([
    ...[...state.indices.values()].map(({ uuid }) => uuid),
    ...[...state.tombstones.values()].flatMap(({ kept }) => kept?.uuid ?? []),
    ...others,
  ]);
  return [...cluster.acknowledgedWrites.values()].filter(
    (one) => uuids.has(one.indexUuid) && !scene.isExcused(one),
  );
}

/** Another disk must have each acknowledged document of a node that the product calls empty. */
export function checkEmpty(scene: Scene, nodeId: string): void {
  const { machines, findings } = scene;
  const own = machines.documentsOn(nodeId);
  const others = machines.ids.filter((id) => id !== nodeId).map((id) => machines.documentsOn(id));
  const adoptable = scene.dangling
    .map(({ indexUuid }) => indexUuid)
    .filter((uuid) => !scene.state.tombstones.has(uuid));
  const last = protectedDocuments(scene, adoptable).find(
    ({ id }) => own.has(id) && !others.some((disk) => disk.has(id)),
  );
  findings.expect(last === undefined, "empty", () => `only ${nodeId} has ${JSON.stringify(last)}`);
  scene.coverage.count("claim: empty");
}

/** Destroys each node that a drain calls empty. */
async function destroyEmptyNodes(scene: Scene): Promise<void> {
  const { machines } = scene;
  const answer = await scene.call<ListNodeIntentsResponse__Output>("ListNodeIntents", {});
  const empty = answer?.intents.find(
    ({ intent, progress }) =>
      progress?.is_empty === true && !machines.dead.has(intent?.node_id ?? ""),
  );
  const nodeId = empty?.intent?.node_id;
  if (nodeId === undefined) return;
  checkEmpty(scene, nodeId);
  if (machines.dead.size + 2 >= machines.ids.length) return;
  machines.dead.add(nodeId);
  machines.wipe(nodeId);
  scene.coverage.count("empty node destroyed");
}

export function usableShards(scene: Scene, stopped: readonly string[]): string[] {
  const { machines } = scene;
  const serves = (nodeId: string): boolean =>
    machines.isUp(nodeId) && !stopped.includes(nodeId) && !scene.machines.isOpening(nodeId);
  return shardsOf(scene.state)
    .filter(({ shard }) => shard.copies.some((copy) => isActive(copy) && serves(copy.nodeId)))
    .map(({ index, shard }) => `${index.name}/${String(shard.number)}`);
}

export async function stopSafeNodes(scene: Scene, { lastsMs }: Step): Promise<void> {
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
  machines.crash(nodeId);
  const counts = (): string => `${String(scene.stepsCount)} ${String(machines.faultsCount)}`;
  const before = counts();
  await scene.wait(2000);
  if (counts() === before && scene.state.nodes.get(nodeId)?.status === "offline") {
    const redCount = shardsOf(scene.state).filter(
      ({ shard }) => !shard.copies.some(isActive),
    ).length;
    findings.expect(
      plan.unusable_shards_count === redCount,
      "plan",
      () => `the loss of ${nodeId} has made ${String(redCount)} shards red`,
    );
    scene.coverage.count("claim: plan");
  }
  await scene.wait(lastsMs);
  machines.start(nodeId);
}

async function checkRestorable(scene: Scene): Promise<void> {
  const { machines, findings, cluster } = scene;
  const answer = await scene.call<ListDeletedIndicesResponse__Output>("ListDeletedIndices", {});
  if (!machines.isCalm) return;
  const complete = answer?.indices.filter((one) => one.unavailable_shards_count === 0) ?? [];
  const held = machines.ids.flatMap((nodeId) => cluster.node(nodeId).heldShards());
  for (const { index_uuid: uuid } of complete) {
    const lost = scene.state.tombstones
      .get(uuid)
      ?.kept?.shards.find(
        ({ number, everStarted, copies }) =>
          everStarted &&
          !copies.some(({ nodeId }) => machines.isGo(nodeId) && machines.isUp(nodeId)) &&
          !held.some((one) => one.indexUuid === uuid && one.shard === number),
      );
    findings.expect(
      lost === undefined,
      "restorable",
      () => `no node has ${uuid}/${String(lost?.number)}`,
    );
    scene.coverage.count("claim: restorable");
  }
}

/** A rollout stores its record in the settings, but it is no change that an operator could revert. */
export async function checkHistory(scene: Scene): Promise<void> {
  const answer = await scene.call<ListSettingsHistoryResponse__Output>("ListSettingsHistory", {});
  const row = answer?.changes.find(({ key }) => key.startsWith(recordPrefix));
  scene.findings.expect(row === undefined, "history", () => `it shows ${row?.key ?? ""}`);
}

export const claimActions: Readonly<Record<string, Action>> = {
  destroyEmptyNodes,
  stopSafeNodes,
  loseAsPlanned,
  checkRestorable,
  checkHistory,
};

export const requiredOfClaims: readonly string[] = [
  ...["empty", "safe", "plan", "restorable"].map((one) => `claim: ${one}`),
  "empty node destroyed",
];
