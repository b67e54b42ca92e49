/**
 * One chaos run: a cluster in isolated places, clients, and a plan of faults. Afterwards all faults
 * are healed and the results are checked. Prints the events, and keeps the evidence of any failure.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";

import { assertDefined } from "../../../src/common/base/assert.js";
import { formatIndexHistory, judgeIndexHistory } from "../linearizability/index-history.js";
import { eventually } from "../../support/processes.js";
import { createOnce, readMany } from "./calls.js";
import { FaultSuspension } from "./fault-suspension.js";
import { ChaosCluster, grpcAddress } from "./cluster.js";
import { ChaosDataNodes } from "./data-nodes.js";
import { DevNodeDocuments } from "./dev-node-documents.js";
import { HttpDocuments } from "./http-documents.js";
import {
  allKindsMinutesMin,
  dataNodesCount,
  diskBytes,
  documentsPerMinuteMin,
  formWithinMs,
  healWithinMs,
  placesCount,
  writesPerMinuteMin,
} from "./limits.js";
import { lostWrites } from "./lost.js";
import { Nemeses } from "./nemeses.js";
import type { Options } from "./options.js";
import { Places } from "./places.js";
import { faultKinds, planFaults, type FaultKind } from "./plan.js";
import { Recorder } from "./recorder.js";
import { describeUnstarted } from "./unstarted-copies.js";
import { runClients } from "./workload.js";

const msPerMinute = 60_000;
const nsPerMs = 1_000_000;

/** The environment of a run. */
export interface Surroundings {
  readonly print: (line: string) => void;
  /** Registers a function that immediately undoes the run's changes if the process must exit. */
  readonly onExit: (undo: () => void) => void;
}

type FaultOptions = Extract<Options, { kind: "faults" }>;

/** Runs the faults and checks the results. Returns true if all checks pass. */
export async function runFaults(
  options: FaultOptions,
  { print, onExit }: Surroundings,
): Promise<boolean> {
  const directory = mkdtempSync(join(tmpdir(), "quidditch-chaos-"));
  const places = makePlaces(directory);
  const cluster = new ChaosCluster(places, directory);
  const nodes = makeNodes(places, directory, options);
  let isJudged = false;
  onExit(() => {
    cluster.killNow();
    nodes.killNow();
    places.remove();
    // An interrupted run has no evidence to keep.
    if (!isJudged) rmSync(directory, { recursive: true, force: true });
  });
  const recorder = new Recorder();
  const again = `npm run chaos -- --minutes ${String(options.minutes)} --seed ${String(options.seed)}${options.devnode ? " --devnode" : ""}`;
  print(`${again}; delays by ${places.delayKind}; logs in ${directory}`);
  let problems: readonly string[];
  try {
    problems = await runAndJudge({ options, cluster, nodes, recorder, directory, print });
  } catch (thrown) {
    const what = thrown instanceof Error ? describeError(thrown) : String(thrown);
    problems = [what, ...recorder.findings, ...cluster.findings, ...nodes.findings];
    for (const line of await describeUnstarted(cluster, nodes)) print(line);
  }
  const ok = problems.length === 0;
  isJudged = true;
  for (const problem of problems) print(`PROBLEM: ${problem}`);
  await Promise.all([cluster.close(), nodes.close()]);
  if (!ok || options.keep) {
    writeFileSync(join(directory, "history.jsonl"), formatIndexHistory(recorder.history));
    cluster.keepData();
  }
  places.remove();
  if (!ok || options.keep) print(`kept in ${directory}: logs, data directories, history.jsonl`);
  else rmSync(directory, { recursive: true, force: true });
  print(ok ? "chaos: passed" : "chaos: FAILED");
  return ok;
}

function makePlaces(directory: string): Places {
  try {
    return Places.create({
      count: placesCount,
      nodesCount: dataNodesCount,
      directory,
      diskBytes,
    });
  } catch (cause) {
    rmSync(directory, { recursive: true, force: true });
    const text =
      "no places for members could be made: this needs root, network namespaces, and the tools " +
      "ip and tc (iproute2), nft (nftables) and mount";
    throw new Error(`${text}: ${cause instanceof Error ? cause.message : String(cause)}`, {
      cause,
    });
  }
}

function makeNodes(places: Places, directory: string, options: FaultOptions): ChaosDataNodes {
  try {
    return new ChaosDataNodes(places, directory, options);
  } catch (error) {
    places.remove();
    rmSync(directory, { recursive: true, force: true });
    throw error;
  }
}

interface Run {
  readonly options: FaultOptions;
  readonly cluster: ChaosCluster;
  readonly nodes: ChaosDataNodes;
  readonly recorder: Recorder;
  readonly directory: string;
  readonly print: (line: string) => void;
}

async function runAndJudge(run: Run): Promise<readonly string[]> {
  const { options, cluster, nodes, recorder, print } = run;
  await cluster.form();
  await nodes.form(assertDefined(cluster.members[0], "a cluster has members").place);
  const documents = await documentsOf(run);
  const { counts, startNs, endNs } = await runUnderFaults(run, documents);
  const problems = [
    ...(await judge(run)),
    ...(await documents.check()),
    ...documents.findings,
    ...recorder.findings,
    ...cluster.findings,
    ...nodes.findings,
  ];
  documents.close();
  print(documents.summary());
  if (documents.acknowledgedCount < options.minutes * documentsPerMinuteMin) {
    problems.push(
      `fewer than ${String(documentsPerMinuteMin)} documents a minute were acknowledged`,
    );
  }
  const { acknowledgedCount } = recorder;
  print(`${String(acknowledgedCount)} writes were acknowledged`);
  if (acknowledgedCount < options.minutes * writesPerMinuteMin) {
    problems.push(`fewer than ${String(writesPerMinuteMin)} writes a minute were acknowledged`);
  }
  reportFaults(counts, run);
  const gap = recorder.longestGap(startNs, endNs);
  const at = ((gap.startMs - startNs / nsPerMs) / 1000).toFixed(1);
  print(`longest time without an acknowledged write: ${gap.lengthMs.toFixed(0)} ms, at ${at} s`);
  if (options.minutes >= allKindsMinutesMin) problems.push(...missing(counts, options));
  return problems;
}

async function documentsOf(run: Run): Promise<DevNodeDocuments | HttpDocuments> {
  const { options, cluster, nodes, recorder, directory } = run;
  const { seed, devnode } = options;
  if (devnode)
    return new DevNodeDocuments({ nodes, recorder, seed, addresses: () => addressesOf(run) });
  const documents = new HttpDocuments({ cluster, nodes, recorder, directory, seed });
  await documents.prepare();
  return documents;
}

/** Clients and faults at once, and then all healed; how often each fault happened, and when. */
async function runUnderFaults(
  run: Run,
  documents: DevNodeDocuments | HttpDocuments,
): Promise<{
  readonly counts: ReadonlyMap<FaultKind, number>;
  readonly startNs: number;
  readonly endNs: number;
}> {
  const { options, cluster, nodes, recorder, print } = run;
  const over = new AbortController();
  const stopClients = new AbortController();
  const durationMs = options.minutes * msPerMinute;
  const plan = planFaults(options.seed, durationMs, options.without);
  const startNs = recorder.now();
  const say = (text: string): void => {
    const seconds = ((recorder.now() - startNs) / nsPerMs / 1000).toFixed(1);
    print(`${seconds.padStart(8)} s  ${text}`);
  };
  const nemeses = new Nemeses({
    cluster,
    nodes,
    over: over.signal,
    suspension: new FaultSuspension(),
    say,
  });
  const clients = Promise.all([
    runClients({
      addresses: () => addressesOf(run),
      recorder,
      seed: options.seed,
      stop: stopClients.signal,
    }),
    documents.run(stopClients.signal),
  ]);
  try {
    const faults = nemeses.run(plan);
    await wait(durationMs);
    over.abort();
    await faults;
    const endNs = recorder.now();
    say("all faults are over");
    await heal(run);
    return { counts: nemeses.counts, startNs, endNs };
  } finally {
    // Clients run until all faults are healed, so that the last faults' effects are checked too.
    stopClients.abort();
    await clients;
  }
}

function addressesOf({ cluster }: Run): readonly string[] {
  return cluster.members.map(({ place }) => grpcAddress(place));
}

/** Starts stopped members, and waits until there is a leader and writes succeed everywhere. */
async function heal({ cluster, nodes, recorder }: Run): Promise<void> {
  nodes.heal();
  for (const member of cluster.members) {
    if (!member.process.isRunning && !member.wanted) cluster.start(member);
  }
  await eventually("all members run", () => everyoneRuns(cluster), formWithinMs);
  await eventually("a leader is known", () => cluster.leader(), healWithinMs);
  for (const { nodeId, place } of cluster.members) {
    let count = 0;
    const write = async (): Promise<true | undefined> => {
      count += 1;
      const name = `healed-${nodeId}-${String(count)}`;
      return (await createOnce(grpcAddress(place), { recorder, name })) || undefined;
    };
    await eventually(`a write through ${nodeId} is acknowledged`, write, healWithinMs);
  }
}

function everyoneRuns(cluster: ChaosCluster): true | undefined {
  return cluster.members.every((member) => member.process.isRunning) ? true : undefined;
}

/** Compares the members, reads everything from each, and judges the history. */
async function judge({ cluster, recorder, print }: Run): Promise<string[]> {
  const statuses = await cluster.agreement(healWithinMs);
  const [status] = statuses;
  print(
    `${String(statuses.length)} members agree: applied ${String(status?.appliedLogIndex)}, ` +
      `version ${String(status?.version)}, hash ${String(status?.stateHash)}`,
  );
  const problems: string[] = [];
  for (const { place, nodeId } of cluster.members) {
    await eventually(
      `everything is read from ${nodeId}`,
      async () => (await readMany(grpcAddress(place), { recorder })) || undefined,
    );
    const read = recorder.history.catalogueReads.at(-1);
    const lost = lostWrites(recorder.history, read?.indices ?? {});
    problems.push(...lost.map((text) => `lost, as ${nodeId} shows: ${text}`));
  }
  const { ok, failed, unknown } = recorder.counts;
  print(
    `${String(ok + failed + unknown)} calls: ${String(ok)} answered, ${String(failed)} failed, ` +
      `${String(unknown)} of unknown outcome; ${statusText(recorder.statuses)}`,
  );
  print(`${String(cluster.restartsCount)} starts after a member ended by itself`);
  const judgement = judgeIndexHistory(recorder.history);
  for (const line of judgement.lines) print(line);
  if (!judgement.ok) problems.push(`the history is not linearizable: ${judgement.verdict}`);
  return problems;
}

function reportFaults(counts: ReadonlyMap<FaultKind, number>, { options, print }: Run): void {
  const parts = faultKinds
    .filter((kind) => !options.without.has(kind))
    .map((kind) => `${kind} ${String(counts.get(kind) ?? 0)}`);
  print(`faults: ${parts.join(", ")}`);
}

function missing(counts: ReadonlyMap<FaultKind, number>, options: FaultOptions): string[] {
  return faultKinds
    .filter((kind) => !options.without.has(kind) && (counts.get(kind) ?? 0) === 0)
    .map((kind) => `the fault ${kind} never happened`);
}

function statusText(statuses: ReadonlyMap<string, number>): string {
  if (statuses.size === 0) return "no failures";
  return [...statuses].map(([name, count]) => `${name} ${String(count)}`).join(", ");
}

function describeError(error: Error): string {
  const cause = error.cause instanceof Error ? ` (${error.cause.message})` : "";
  return `${error.message}${cause}`;
}
