/**
 * The mode `documents`: data nodes of the library with the real controller and placement. Clients
 * write, delete and read under faults. Their history must be linearizable, and all copies must end
 * with the same documents. A drill then checks the reaction to one slow, hanging or isolated node.
 */
import { assertDefined } from "../../../src/common/base/assert.js";
import type { Random } from "../../../src/common/base/random.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { documentLinesOf } from "../../support/node-library/memory-engine.js";
import { openCluster } from "../controller-run.js";
import { type Drawn, type Outcome, type SimMode, joined } from "../mode.js";
import type { Fault } from "../plan.js";
import { exponential, pick, streamOf } from "../seeded.js";
import {
  Client,
  type ClientSetup,
  documentIds,
  type History,
  idsIn,
  readerNumber,
} from "./clients.js";
import { type DocumentsConfig, drawDocuments } from "./config.js";
import {
  drawDisaster,
  isDisasterStep,
  requiredOfDisasters,
  runDisaster,
} from "./disasters/disaster.js";
import { drills, ownReplicaDrills, routerOf, snapshotDrills } from "./drills.js";
import { requiredOfEmptyCopies, runFirstWrites } from "./empty-copies.js";
import { faultActions, faultKinds, type Requests, runFault } from "./faults.js";
import { checkHistory } from "./history-check.js";
import { masterDrills } from "./master-drills.js";
import { indexName, Scene } from "./scene.js";
import { runStorm, type StartRequest, type StartStep } from "./storm.js";
import { drawFormatStory, Formats, type FormatStory, requiredOfFormats } from "./formats.js";
import { countedIndex } from "./queries/fresh-counts.js";
import { destination } from "./queries/observed-change.js";
import { QueryClients, requiredOfQueries } from "./queries/query-clients.js";
import { scrollDuringMoves } from "./queries/scroll-and-moves.js";
import { requiredOfUndeletes, Undeletes } from "./queries/undeletes.js";
import { limits } from "../../../src/master/placement/limits.js";

const clientsCount = 4;
const queryStormMs = 45_000;
const undeleteStormMs = 25_000;
const settleMsMax = 600_000;
const disasterMsMax = 6_000_000;

export const documentsMode: SimMode = {
  name: "documents",
  draw,
  simulate,
  required: [
    ...[...faultKinds.all, "second restart"].map((kind) => `fault: ${kind}`),
    ...Object.keys({ ...drills, ...masterDrills }).map((name) => `drill: ${name}`),
    "shard without a primary",
    "append: STATE_BUSY",
    "append: repaired",
    "append: STATE_RECOVERING",
    "recovery: repair",
    "recovery: snapshot",
    "write: repeated",
    "write: unknown",
    "write: conflict",
    "write: deleted",
    "search: found",
    "copy destroyed",
    "log: shard-failed",
    "log: replica-unreachable",
    "write with a new ID",
    ...requiredOfDisasters,
    ...requiredOfFormats,
    ...requiredOfEmptyCopies,
    ...requiredOfQueries,
    ...requiredOfUndeletes,
  ],
  largeSeedsCount: 200,
};

function draw(seed: number): Drawn & { readonly config: DocumentsConfig } {
  const { config, plan } = drawDocuments(seed, faultKinds);
  const faults = [...plan.faults, ...drawDisaster(seed, config.stormMs)];
  const drill = config.isCalm ? undefined : pick(streamOf(seed, "drill"), Object.keys(drills));
  const formatStory = drawFormatStory(seed, config.isCalm);
  const lastPhase = seed % 4 === 1 ? "queries" : undefined;
  return {
    config: { ...config, drill, lastPhase, ...(formatStory && { formatStory }) },
    plan: { ...plan, faults },
  };
}

async function simulate(seed: number, dropped: ReadonlySet<number>): Promise<Outcome> {
  const { config, plan } = draw(seed);
  const steps = plan.faults.filter(({ no }) => !dropped.has(no));
  const { scene, formats } = await openScene(seed, config, drawFormatStory(seed, config.isCalm));
  const { findings } = scene;
  const history: History = [];
  const clients = clientsOf(scene, seed, history);
  await driveStorm(scene, clients, steps, formats);
  await finish(scene, clients, history);
  if (formats !== undefined) {
    scene.run("the upgrade", () => formats.upgradeAll());
    await formats.checkHealing();
    await finish(scene, clients, history);
  }
  const hasSnapshots = config.formatStory === "newCluster" && !config.isCalm;
  const laterDrills = {
    ...(hasSnapshots && snapshotDrills),
    ...(sendsOwnReplica(seed) && !config.isCalm && ownReplicaDrills),
  };
  for (const drill of [config.drill, ...Object.keys(laterDrills)]) {
    if (drill === undefined || findings.isFailed()) break;
    await runDrill(scene, drill, streamOf(seed, "steps of the drill"));
    await finish(scene, clients, history);
  }
  checkHistory(findings, history);
  let hasEnded = false;
  const disaster = runDisaster(scene, seed, steps.filter(isDisasterStep));
  scene.run("the disaster", () => disaster.finally(() => (hasEnded = true)));
  await until(scene, "the disaster ends", () => hasEnded, disasterMsMax);
  await formats?.checkHealing();
  if (!findings.isFailed()) await runDrill(scene, "silentMaster", streamOf(seed, "masters"));
  return withPhases(scene.outcome(history.length), {
    ...(formats && { "first writes": () => simulateFirstWrites(seed, config) }),
    ...(config.lastPhase !== undefined && {
      queries: () => simulateQueries(seed, config, steps),
      undeletes: () => simulateUndeletes(seed, config, steps),
    }),
  });
}

/** Runs the phases in their order, until one has a violation. */
async function withPhases(
  first: Outcome,
  phases: Readonly<Record<string, () => Promise<Outcome>>>,
): Promise<Outcome> {
  let outcome = first;
  for (const [name, run] of Object.entries(phases)) {
    if (outcome.violation === undefined) outcome = joined(outcome, await run(), name);
  }
  return outcome;
}

/** In a storm, few faults meet a copy without a store, so they get a new cluster. */
async function simulateFirstWrites(seed: number, drawn: DocumentsConfig): Promise<Outcome> {
  const random = streamOf(seed, "first writes");
  const config = { ...drawn, shardsCount: 3, replicasCount: random.below(2) };
  const { scene } = await openScene(seed, config, "newCluster");
  let hasEnded = false;
  const writes = runFirstWrites(scene, random, routerOf(scene, "first"));
  scene.run("the first writes", () => writes.finally(() => (hasEnded = true)));
  await until(scene, "the first writes end", () => hasEnded);
  return scene.outcome(0);
}

/** Repeats the first faults in a new cluster, whose clients also scroll and change by query. */
async function simulateQueries(
  seed: number,
  drawn: DocumentsConfig,
  steps: readonly Fault<string>[],
): Promise<Outcome> {
  const shardsCount = pick(streamOf(seed, "shards for queries"), [1, 2, 3]);
  const config = { ...drawn, shardsCount, stormMs: queryStormMs, requestEveryMs: 700 };
  const { scene } = await openScene(seed, config);
  await scene.cluster.createIndex(destination, 2, 1);
  await until(scene, "the destination starts", () => scene.cluster.isComplete(destination));
  await scene.cluster.createIndex(countedIndex, 2, 1);
  await until(scene, "the counted index starts", () => scene.cluster.isComplete(countedIndex));
  const history: History = [];
  const clients = clientsOf(scene, seed, history);
  const queries = new QueryClients(scene, seed, history);
  const faults = steps.filter(({ atMs }) => atMs < queryStormMs);
  await driveStorm(scene, clients, faults, queries);
  await finish(scene, clients, history);
  let hasEnded = false;
  scene.run("the last queries", () => queries.checkAfterStorm().finally(() => (hasEnded = true)));
  await until(scene, "each kind of query succeeds", () => hasEnded);
  hasEnded = false;
  scene.run("the scrolls", () => scrollDuringMoves(scene).finally(() => (hasEnded = true)));
  await until(scene, "the scrolls end", () => hasEnded, limits.newIndexRestMs + settleMsMax);
  checkHistory(scene.findings, history);
  return scene.outcome(history.length);
}

/** Repeats the first faults once more, while an operator undeletes indices with format 2. */
async function simulateUndeletes(
  seed: number,
  drawn: DocumentsConfig,
  steps: readonly Fault<string>[],
): Promise<Outcome> {
  const config = { ...drawn, stormMs: undeleteStormMs, requestEveryMs: 2000 };
  const { scene } = await openScene(seed, config, "newCluster");
  await scene.cluster.createIndex(destination, 2, 1);
  await until(scene, "the destination starts", () => scene.cluster.isComplete(destination));
  const history: History = [];
  const clients = clientsOf(scene, seed, history);
  const faults = steps.filter(({ atMs }) => atMs < undeleteStormMs);
  await driveStorm(scene, clients, faults, new Undeletes(scene, seed));
  await finish(scene, clients, history);
  checkHistory(scene.findings, history);
  return scene.outcome(history.length);
}

/** Advances the clock itself, because it does not run inside the simulated time. */
function driveStorm(
  scene: Scene,
  clients: readonly Client[],
  steps: readonly Fault<string>[],
  others: Formats | QueryClients | Undeletes | undefined,
): Promise<void> {
  return runStorm(scene, {
    steps: steps.filter((step) => !isDisasterStep(step)),
    waiter: {
      wait: (ms) => scene.pass(Math.max(0, ms)),
      until: (what, holds) => until(scene, what, holds),
    },
    begin: (request, startMs) => beginStorm({ scene, clients, others }, request, startMs),
  });
}

interface Participants {
  readonly scene: Scene;
  readonly clients: readonly Client[];
  readonly others: Formats | QueryClients | Undeletes | undefined;
}

function beginStorm(
  { scene, clients, others }: Participants,
  request: StartRequest,
  startMs: number,
): StartStep {
  const { config } = scene;
  const burst = (): void => {
    for (const client of clients) request(() => client.act());
  };
  const write: Requests["write"] = async (action, id) => clients.at(-1)?.write([id], action);
  for (const client of clients) request(() => runUntil(scene, client, startMs + config.stormMs));
  if (others !== undefined) request(() => others.runInStorm());
  return (fault) => {
    runFault(scene, fault.kind, async () =>
      faultActions[fault.kind]?.(scene, fault, { burst, write }),
    );
  };
}

async function runDrill(scene: Scene, name: string, random: Random): Promise<void> {
  const drill = assertDefined(
    drills[name] ?? snapshotDrills[name] ?? ownReplicaDrills[name] ?? masterDrills[name],
    "the drill exists",
  );
  scene.note(`drill: ${name}`);
  scene.coverage.count(`drill: ${name}`);
  scene.traps.clear();
  let hasEnded = false;
  scene.run(name, () => drill(scene, random).finally(() => (hasEnded = true)));
  await until(scene, "the drill ends", () => hasEnded);
}

/** In the other runs, the clients read like nodes without a replica. */
function sendsOwnReplica(seed: number): boolean {
  return seed % 5 >= 3;
}

function clientsOf(scene: Scene, seed: number, history: History): Client[] {
  return Array.from({ length: clientsCount }, (_, number) =>
    clientOf(scene, seed, { number, random: streamOf(seed, `client ${number}`), history }),
  );
}

function clientOf(
  scene: Scene,
  seed: number,
  own: Pick<ClientSetup, "number" | "random" | "history">,
): Client {
  const { config, cluster, index } = scene;
  const stormyMs = own.number === readerNumber ? [20_000] : [0, 0, 200, 8000];
  return new Client(scene, {
    ...own,
    index,
    routingAgeMsMax: pick(own.random, config.isCalm ? [0, 200] : stormyMs),
    routerClock: cluster.clock,
    node: sendsOwnReplica(seed) ? scene.nodes[own.number % scene.nodes.length] : undefined,
    ids: () => documentIds,
    setsVersions: seed % 5 === 2,
    mustSucceed: () => config.isCalm,
  });
}

async function runUntil(scene: Scene, client: Client, endMs: number): Promise<void> {
  while (scene.nowMs < endMs) {
    await client.act();
    await scene.wait(exponential(client.random, scene.config.requestEveryMs));
  }
}

async function openScene(
  seed: number,
  config: DocumentsConfig,
  story?: FormatStory,
): Promise<{ readonly scene: Scene; readonly formats: Formats | undefined }> {
  const cluster = await openCluster(seed);
  const { clock, plane } = cluster;
  cluster.networkConditions = { delayMsMax: config.delayMsMax, lostOf1000: 0 };
  const scene = new Scene(cluster, config);
  const formats = story && new Formats(scene, story, seed);
  plane.watch(undefined, {
    onDelta: ({ changes }) => {
      for (const change of changes) {
        formats?.check(change);
        if (change.kind !== "move") continue;
        const { shard, event, allocationId, fromNode, toNode, reason } = change.after;
        const copy = `${shard} ${allocationId.replace(/-+$/, "")}`;
        scene.note(`  ${copy} ${event} ${fromNode}>${toNode}: ${reason}`);
      }
    },
    onSnapshot: () => undefined,
    onEnd: () => undefined,
  });
  await scene.propose({
    kind: "cluster.upgrade",
    featureVersion: formats?.firstFeatureVersion ?? featureVersionMax,
  });
  const changes = { "cluster.routing.allocation.mass_loss_delay": "20s" };
  await scene.propose({ kind: "cluster.settings", changes });
  for (const node of scene.nodes) scene.start(node);
  await clock.advance(2000);
  await cluster.createIndex(indexName, config.shardsCount, config.replicasCount);
  await until(scene, "the index starts", () => cluster.isComplete(indexName));
  return { scene, formats };
}

async function until(
  scene: Scene,
  what: string,
  holds: () => boolean,
  waitMsMax = settleMsMax,
): Promise<void> {
  const hasEnded = await scene.pass(waitMsMax, holds);
  scene.findings.expect(hasEnded, "liveness", () => `waited in vain until ${what}`);
}

/** The operator only retries copies that have failed too often. */
async function finish(scene: Scene, [client]: readonly Client[], history: History): Promise<void> {
  const { cluster, findings } = scene;
  let difference: string | undefined = "no check has ended";
  scene.run("the final check", async () => {
    for (;;) {
      const shards = [indexName, destination].flatMap((name) => {
        const { uuid: indexUuid = "", shards: all = [] } = scene.state.indices.get(name) ?? {};
        return all.map(({ number }) => ({ indexName: name, indexUuid, shard: number }));
      });
      await scene.propose({ kind: "shard.retry", shards });
      await scene.wait(5000);
      const ids = [...new Set([...documentIds, ...idsIn(history)])];
      // A read also makes each replica notice damaged files.
      if (!cluster.isComplete(indexName) || (await client?.read(ids)) !== true) continue;
      const { version } = scene.state;
      const contents = await Promise.all(scene.index.shards.map((_, at) => contentsOf(scene, at)));
      if (version !== scene.state.version || contents.flat().includes(undefined)) continue;
      const different = contents.find((copies) => new Set(copies).size > 1);
      findings.expect(!different, "copies", () => `they differ: ${different?.join("\n")}`);
      difference = undefined;
      return;
    }
  });
  await until(scene, "all copies are started and readable", () => difference === undefined);
}

/** Returns the documents of each copy, or undefined for one that is not ready. */
function contentsOf(scene: Scene, shard: number): Promise<(string | undefined)[]> {
  const copies = scene.index.shards[shard]?.copies ?? [];
  const held = scene.nodes.flatMap((node) => node.copies);
  const contents = copies.map(async ({ allocationId, state }) => {
    const copy = held.find(({ record }) => record.allocationId === allocationId);
    if (state !== "STARTED" || copy?.readable !== true) return undefined;
    const documents = await copy.log
      .use((store) => store.scan("", Infinity))
      .catch(() => undefined);
    return documents && documentLinesOf(documents).join(", ");
  });
  return Promise.all(contents);
}
