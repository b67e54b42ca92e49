/** Two clusters with one repository, connected to the model and the checker. */
import type { Random } from "../../../src/common/base/random.js";
import type { Change } from "../../../src/master/state/changes.js";
import type { Command } from "../../../src/master/state/commands.js";
import type { ClusterState } from "../../../src/common/model/model.js";
import { featureVersionMax, featureVersions } from "../../../src/master/state/versions.js";
import { openCluster } from "../controller-run.js";
import { documentIds, type History } from "../replication/clients.js";
import { indexName } from "../replication/scene.js";
import { streamOf } from "../seeded.js";
import { keepDeletedMs, repository, type SnapshotsConfig } from "./config.js";
import { FaultyStore } from "./faulty-store.js";
import { Model } from "./model.js";
import { RepositoryChecker } from "./repository-checker.js";
import { Site } from "./site.js";
import { Past } from "./past.js";

export interface Stage {
  readonly config: SnapshotsConfig;
  readonly home: Site;
  /** Has one node, and no faults except those of the store. */
  readonly away: Site;
  readonly store: FaultyStore;
  readonly model: Model;
  readonly checker: RepositoryChecker;
  readonly past: Past;
  readonly random: Random;
  /** The calls for the first index of `home`, until the end of the storm. */
  readonly history: History;
  /** States of `home` during the storm. */
  readonly backups: ClusterState[];
}

export async function openStage(seed: number, config: SnapshotsConfig): Promise<Stage> {
  const home = new Site(await openCluster(seed), config);
  const { clock } = home.cluster;
  const small = {
    ...config,
    nodesCount: 1,
    shardsCount: 1,
    replicasCount: 0,
    coldDocumentsCount: 0,
    beginsInFormat1: false,
  };
  const away = new Site(await openCluster(seed, { clock, name: "away" }), small, home);
  away.cluster.plane.fixture.skipIds(100_000);
  const model = new Model(home);
  const checker = new RepositoryChecker(home, model);
  const store = new FaultyStore({
    clock,
    random: streamOf(seed, "store"),
    coverage: home.coverage,
    delayMsMax: config.storeDelayMsMax,
    keysPerPage: config.keysPerPage,
    onChange: (request, content) => {
      home.note(`    ${request.nodeId}: ${request.action} ${request.key}`);
      home.observe(() => {
        checker.onChange(request, content);
      });
    },
  });
  const random = streamOf(seed, "operator");
  const past = new Past(home, checker);
  const stage = {
    config,
    home,
    away,
    store,
    model,
    checker,
    past,
    random,
    history: [],
    backups: [],
  };
  for (const site of [home, away]) {
    connectNodes(stage, site);
    connectState(stage, site);
  }
  return stage;
}

/** Starts the nodes, fills the first index, and registers the repository. */
export async function startSite(site: Site, history: History): Promise<void> {
  const { cluster, config } = site;
  cluster.networkConditions = { delayMsMax: config.delayMsMax, lostOf1000: 0 };
  const featureVersion = config.beginsInFormat1
    ? featureVersions.repositoryIds - 1
    : featureVersionMax;
  await site.propose({ kind: "cluster.upgrade", featureVersion });
  const changes = { "cluster.routing.allocation.mass_loss_delay": "5s" };
  await site.propose({ kind: "cluster.settings", changes });
  for (const node of site.nodes) site.start(node);
  await site.until("the nodes register", () => site.state.nodes.size === site.nodes.length);
  await cluster.createIndex(indexName, config.shardsCount, config.replicasCount);
  await site.until("the index starts", () => cluster.isComplete(indexName));
  const coldIds = Array.from({ length: config.coldDocumentsCount }, (_, at) => `cold${at}`);
  await site.client(history).write([...documentIds.slice(0, 10), ...coldIds], "index");
  const settings = { location: "shared", keep_deleted_for: `${keepDeletedMs}ms` };
  await site.insist("PutRepository", { name: repository, type: "fs", settings });
}

function connectNodes({ store, model, config }: Stage, site: Site): void {
  site.onAcknowledged = (node, request) => {
    site.observe(() => {
      model.onAcknowledged(node, request);
    });
  };
  for (const node of site.nodes) {
    const access = store.accessOf({ clusterUuid: site.state.clusterUuid, nodeId: node.nodeId });
    node.snapshots = { findStore: () => access, snapshotTuning: config.nodeTuning };
    node.servesStreams = true;
    node.onBatch = (...parameters) => {
      site.observe(() => {
        model.onBatch(...parameters);
      });
    };
  }
}

function connectState(stage: Stage, site: Site): void {
  const { plane } = site.cluster;
  plane.watch(undefined, {
    onDelta: ({ changes, after }) => {
      const command = plane.appliedCommands.at(-1);
      if (command === undefined) return;
      site.coverage.count(`command: ${command.kind}`);
      if (command.kind.startsWith("snapshot")) site.note(`  ${JSON.stringify(command)}`);
      site.observe(() => {
        for (const change of changes) onChange(stage, change, command);
        stage.checker.onCommand(command, after);
        if (site === stage.home) stage.past.onState(after);
        if (command.kind === "snapshot.delete" && command.run) site.checkHold("snapshots");
      });
    },
    onSnapshot: () => undefined,
    onEnd: () => undefined,
  });
}

function onChange({ home, model, checker }: Stage, change: Change, command: Command): void {
  if (change.kind === "snapshotJob" && change.after) checker.onJob(change.after);
  if (change.kind === "index" && change.after) model.onIndex(change.after);
  if (change.kind === "move") {
    const { indexName: name, shard, event, fromNode, toNode, reason } = change.after;
    home.note(`  ${name} ${shard} ${event} ${fromNode}>${toNode}: ${reason}`);
  }
  if (change.kind === "shard" && change.after && isForcing(command)) {
    home.coverage.count("primary forced");
    model.shard(home.index.uuid, change.after.number).force(change.after.primaryTerm);
  }
}

function isForcing(command: Command): boolean {
  if (command.kind !== "shard.assign") return false;
  return command.assignments.some(
    ({ action }) => action === "stalePrimary" || action === "emptyPrimary",
  );
}
