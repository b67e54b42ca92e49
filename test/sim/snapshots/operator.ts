/** The requests of an operator. During the storm, each of them can fail. */
import { clockSkewMs } from "../../../src/master/api/operations/snapshots/limits.js";
import type { RequestOf, ResponseOf } from "../../../src/common/net/protocol/methods.js";
import type { IndexRecord } from "../../../src/common/model/model.js";
import { anyTier, indexCreate } from "../../support/state/commands.js";
import { coordinatorOf } from "../replication/queries/coordinator.js";
import { ObservedChange } from "../replication/queries/observed-change.js";
import { indexName, type Scene } from "../replication/scene.js";
import { chance, pick, streamOf } from "../seeded.js";
import { policyName, repository } from "./config.js";
import type { CheckedSnapshot } from "./repository-checker.js";
import type { Site } from "./site.js";
import type { Stage } from "./stage.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";

type Action = (stage: Stage, site: Site) => Promise<unknown>;

export const operatorActions: Readonly<Record<string, Action>> = {
  snapshot: (stage, site) => site.call("CreateSnapshot", creation(stage, {})),
  partialSnapshot: (stage, site) => site.call("CreateSnapshot", creation(stage, { partial: true })),
  runPolicy: (_stage, site) => site.call("CreateSnapshot", { policy: policyName }),
  cancel: async (stage, site) => {
    const created = await site.call("CreateSnapshot", creation(stage, {}));
    await site.wait(stage.random.below(pick(stage.random, [100, 1000])));
    if (created === undefined) return;
    if (site.state.snapshotJobs.has(created.uuid)) site.coverage.count("snapshot: cancelled");
    await site.call("DeleteSnapshots", { repository, names: [created.uuid] });
  },
  delete: ({ checker, random }, site) => {
    const name = pick(random, ["*", ...checker.listed.map(({ head }) => head.id)]);
    return site.call("DeleteSnapshots", { repository, names: [name] });
  },
  cleanUp: (_stage, site) => site.call("CleanUpRepository", { name: repository }),
  test: (_stage, site) => site.call("TestSnapshot", { repository }),
  restore: async (stage, site) => {
    const { listed } = stage.checker;
    if (listed.length === 0) return;
    const { head, indices } = pick(stage.random, listed);
    const name = indices[stage.random.below(3)]?.name ?? indexName;
    const moments = ["", "", "latest", String(head.endedAtMs + stage.random.below(5000))];
    await restore(stage, site, {
      snapshot: head.id,
      indices: [name],
      point_in_time: pick(stage.random, moments),
    });
  },
  restoreMoment: (stage, site) => {
    const moment = site.wallMs - stage.random.below(8000);
    const { clusterUuid } = stage.home.state;
    return restore(stage, site, { point_in_time: String(moment), cluster_uuid: clusterUuid });
  },
  switchPolicy: ({ random }, site) =>
    site.call("EnableSnapshotPolicy", { name: policyName, enabled: chance(random, 0.6) }),
  upgrade: (_stage, site) =>
    site.propose({ kind: "cluster.upgrade", featureVersion: featureVersionMax }),
  createIndex: (stage, site) =>
    site.propose(
      indexCreate(newName(stage), { numberOfShards: 1, numberOfReplicas: 0, tiering: anyTier }),
    ),
  changeIndex: async ({ random }, site) => {
    const [index] = otherIndices(site);
    if (index === undefined) return;
    if (site.cluster.isComplete(index.name)) await site.client([], index).write(["a", "b"]);
    const { name } = index;
    if (chance(random, 0.5)) await site.propose({ kind: "index.delete", name });
  },
  changeByQuery: async ({ home, history, random }) => {
    const client = 1000 + home.timeline.length;
    const kind = pick(random, ["delete", "update"] as const);
    const change = new ObservedChange(
      { scene: home, history, client },
      coordinatorOf(home, client, 0),
      kind,
    );
    if (await change.run(random, true, streamOf(client, "index expressions")))
      home.coverage.count("change by query");
  },
};

export function otherIndices(site: Site): IndexRecord[] {
  return site.state.indices.sortedValues().filter(({ name }) => name !== indexName);
}

export async function putPolicy({ home, random }: Stage, retention?: object): Promise<void> {
  const schedule = { expression: "* * * * *" };
  const deletion =
    retention ?? pick(random, [{ max_count: 1 }, { max_count: 2 }, { max_age: "5m" }]);
  const content = { partial: chance(random, 0.3) };
  const spec = { repository, content, creation: schedule, deletion, restore_test: schedule };
  await home.insist("PutSnapshotPolicy", { name: policyName, spec });
}

/** Restores one index under a new name. A moment without a warning must be complete. */
export async function restore(
  stage: Stage,
  site: Site,
  request: RequestOf<"RestoreSnapshot">,
): Promise<ResponseOf<"RestoreSnapshot">["indices"][number] | undefined> {
  const { point_in_time: moment = "" } = request;
  const promisedMs = moment === "latest" ? site.wallMs - clockSkewMs : Number(moment);
  const response = await site.call("RestoreSnapshot", {
    repository,
    indices: [indexName],
    rename_pattern: ".+",
    rename_replacement: newName(stage),
    index_settings: { number_of_replicas: site === stage.home ? "1" : "0" },
    ...request,
  });
  const index = response?.indices[0];
  if (response === undefined || index === undefined) return undefined;
  site.note(`  restoring as ${index.uuid} ${response.warnings.join("; ")}`);
  const origin = site.state.indices.get(index.name)?.restoredFrom;
  const isOwn = origin?.manifestFolder.startsWith(site.state.clusterUuid);
  site.coverage.count(isOwn ? "restore: own snapshot" : "restore: foreign snapshot");
  if (moment !== "" && response.warnings.length === 0) {
    site.coverage.count("restore: complete moment");
    stage.model.promisedMs.set(index.uuid, promisedMs);
  }
  return index;
}

/** Starts a snapshot of the first index of `home`, and returns its ID. */
export async function beginSnapshot(stage: Stage): Promise<string> {
  return (await stage.home.insist("CreateSnapshot", creation(stage, { indices: [indexName] })))
    .uuid;
}

/** For times without faults: the snapshot must succeed. */
export async function takeSnapshot(stage: Stage): Promise<CheckedSnapshot> {
  const id = await beginSnapshot(stage);
  const { home, checker } = stage;
  return home.until(
    `the snapshot ${id} succeeds`,
    () =>
      !home.state.snapshotJobs.has(id) &&
      checker.listed.find(({ head }) => head.id === id && head.result === "SUCCESS"),
  );
}

/** Returns the reason of the failure, or an empty text. */
export async function testSnapshot(site: Site, id: string): Promise<string> {
  await site.insist("TestSnapshot", { repository, snapshot: id });
  return site.until("the restore test ends", async () => {
    const test = await site.call("GetSnapshotTest", {
      repository,
      snapshot_uuid: id,
      wait_ms: 5000,
    });
    return test?.state !== "IN_PROGRESS" && test?.reason;
  });
}

/** Waits for the markers. */
export async function deleteSnapshots(site: Site, names: string[]): Promise<void> {
  await site.insist("DeleteSnapshots", { repository, names });
  await untilIdle(site);
}

export async function untilIdle(site: Site): Promise<void> {
  await site.until("all snapshots and deletions end", () => site.state.snapshotJobs.size === 0);
}

/** Moves the wall clock of all machines, because simulating this time would take too long. */
export function skipTime({ home }: { readonly home: Scene }, ms: number): void {
  home.note(`the clocks skip ${ms / 1000} s`);
  home.cluster.clock.wallOffsetMs += ms;
}

function creation(
  stage: Stage,
  content: { readonly partial?: boolean; readonly indices?: string[] },
): RequestOf<"CreateSnapshot"> {
  return { repository, name: newName(stage), content };
}

export function newName({ random }: Stage): string {
  return `x${random.uint32().toString(36)}`;
}
