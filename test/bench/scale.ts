/**
 * Measures the cost of a large state for a member: the end-to-end time of one started shard
 * (proposed, logged with a sync, committed, applied, stored) compared with a small state in the
 * same run, the restart time, and resident memory.
 */
import { fork, type ChildProcess } from "node:child_process";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { assert } from "../../src/common/base/assert.js";
import type { ClusterState } from "../../src/common/model/model.js";
import { ratio, type Verdict } from "./bars.js";
import type { Run } from "./compare.js";
import { fillStore, largeState, type Size } from "./large-cluster.js";
import { Lifetime } from "./lifetime.js";
import { openLoneMember, type MemberReport, type Opened } from "./lone-member.js";
import { residentOf } from "./resident-memory.js";
import { formatMs, type Part } from "./report.js";
import { percentile } from "./statistics.js";
import { stopBetweenSlices } from "./turns.js";

const startsCount = 4_000;
const warmUpCount = 600;
/** The two members alternate, so that other load on the machine affects both. */
const startsPerTurnCount = 20;

const of = { replicasCount: 0, beginningCount: startsCount + warmUpCount };
const small: Size = { nodesCount: 100, indicesCount: 1_000, shardsPerIndexCount: 10, ...of };
const large: Size = { nodesCount: 1_000, indicesCount: 1_000, shardsPerIndexCount: 500, ...of };

/** Filled data directories, which last as long as this process. */
const originals = new Map<Size, string>();
const originalsLifetime = new Lifetime();
process.on("exit", () => {
  originalsLifetime.killNow();
});

/**
 * `npm run bench -- scale`. Two builds alternate in all phases, because V8 returns memory during
 * idle seconds, which would favour a build that waits.
 */
export async function benchScale(run: Run): Promise<Part> {
  run.say("filling members with 10 000 and 500 000 shards");
  const directories = [await fill(run, small), await fill(run, large)] as const;
  await run.giveTurn?.();
  // The slow start comes first, so that no member is idle for long.
  const many = await LoneMember.start(run, directories[1]);
  const few = await LoneMember.start(run, directories[0]);
  run.say("starting shards in both, by turns");
  await few.startSome(warmUpCount);
  await run.giveTurn?.();
  await many.startSome(warmUpCount);
  const fewMs: number[] = [];
  const manyMs: number[] = [];
  while (manyMs.length < startsCount) {
    await run.giveTurn?.();
    fewMs.push(...(await few.startSome(startsPerTurnCount)));
    manyMs.push(...(await many.startSome(startsPerTurnCount)));
  }
  return {
    lines: [],
    verdicts: judge({ few, many, fewMs, manyMs }),
    figures: [
      { name: "shard started, 10 000 shards, p50 ms", values: [percentile(fewMs, 50)] },
      { name: "shard started, 500 000 shards, p50 ms", values: [percentile(manyMs, 50)] },
      { name: "restart with 500 000 shards, ms", values: [many.opened.openedMs] },
      { name: "  processor time, ms", values: [many.opened.processorMs] },
      { name: "memory with 10 000 shards, MiB", values: [residentOf(few.pid).nowMib] },
      { name: "memory with 500 000 shards, MiB", values: [residentOf(many.pid).nowMib] },
    ],
  };
}

/** Both members, and the times that started shards took in each. */
interface Measured {
  readonly few: LoneMember;
  readonly many: LoneMember;
  readonly fewMs: readonly number[];
  readonly manyMs: readonly number[];
}

function judge({ few, many, fewMs, manyMs }: Measured): readonly Verdict[] {
  const [fewP99, manyP99] = [percentile(fewMs, 99), percentile(manyMs, 99)];
  return [
    { bar: "shard started, committed and applied, 10 000 shards: p99 < 20 ms", ...timed(fewMs) },
    { bar: "  500 000 shards: p99 < 20 ms", ...timed(manyMs) },
    {
      bar: "  p99 within 20 % of that with 10 000 shards",
      measured: ratio(manyP99, fewP99),
      met: manyP99 <= 1.2 * fewP99,
    },
    {
      bar: "a member with 500 000 shards restarts: < 5 s",
      measured: `${seconds(many.opened.openedMs)}, busy ${seconds(many.opened.processorMs)}`,
      met: many.opened.openedMs < 5_000,
    },
    resident("its memory, 100 nodes, 1 000 indices, 10 000 shards: < 256 MiB", few, 256),
    resident("its memory, 1 000 nodes, 500 000 shards: < 1 GiB", many, 1_024),
  ];
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(2)} s`;
}

function timed(tookMs: readonly number[]): Pick<Verdict, "measured" | "met"> {
  const [p50, p99] = [percentile(tookMs, 50), percentile(tookMs, 99)];
  return { measured: `p50 ${formatMs(p50)} ms, p99 ${formatMs(p99)} ms`, met: p99 < 20 };
}

function resident(bar: string, { pid }: LoneMember, mostMib: number): Verdict {
  const { nowMib } = residentOf(pid);
  return { bar, measured: `${nowMib.toFixed(0)} MiB`, met: nowMib < mostMib };
}

/** Filling takes longer than the measurement, so each turn of a comparison uses a copy. */
async function fill({ lifetime }: Run, size: Size): Promise<string> {
  const original =
    originals.get(size) ?? (await fillWith({ lifetime: originalsLifetime }, largeState(size)));
  originals.set(size, original);
  const copy = newDataDir(lifetime, tmpdir());
  cpSync(original, copy, { recursive: true });
  return copy;
}

function newDataDir(lifetime: Lifetime, under: string): string {
  const directory = mkdtempSync(join(under, "quidditch-bench-scale-"));
  const remove = (): void => {
    rmSync(directory, { recursive: true, force: true });
  };
  lifetime.add({ close: remove, killNow: remove });
  return join(directory, "m1");
}

/** Creates a data directory below `under`, whose member has stopped with this state. */
export async function fillWith(
  { lifetime }: Pick<Run, "lifetime">,
  state: ClusterState,
  under: string = tmpdir(),
): Promise<string> {
  const dataDir = newDataDir(lifetime, under);
  const member = await openLoneMember(dataDir);
  const { clusterUuid } = member;
  const command = { kind: "cluster.init", clusterUuid, clusterName: "bench" } as const;
  await member.controlPlane.propose(command, { deadlineMs: undefined, origin: "" });
  await member.close();
  await fillStore(dataDir, state);
  return dataDir;
}

/** The program of lone-member.ts. */
class LoneMember {
  readonly opened: Opened;
  readonly #child: ChildProcess;

  private constructor(child: ChildProcess, opened: Opened) {
    this.#child = child;
    this.opened = opened;
  }

  /** Another build needs its sources beside its `dist/`. */
  static async start({ lifetime, build, giveTurn }: Run, dataDir: string): Promise<LoneMember> {
    const own = fileURLToPath(new URL("./lone-member.ts", import.meta.url));
    const program = build === undefined ? own : join(build, "test/bench/lone-member.ts");
    // Only the files of this build are in Node's compile cache, which would favour it.
    const options = giveTurn && { env: { NODE_DISABLE_COMPILE_CACHE: "1" } };
    const child = fork(program, [dataDir], options);
    const kill = (): void => {
      child.kill("SIGKILL");
    };
    lifetime.add({ close: kill, killNow: kill });
    const opened = reportOf(child).then((first) => {
      assert("openedMs" in first, "it opens first");
      return first;
    });
    if (giveTurn === undefined) return new LoneMember(child, await opened);
    const reportedMs = opened.then(({ openedMs }) => openedMs);
    const openedMs = await stopBetweenSlices(child, giveTurn, reportedMs);
    return new LoneMember(child, { ...(await opened), openedMs });
  }

  get pid(): number {
    assert(this.#child.pid !== undefined, "it runs");
    return this.#child.pid;
  }

  async startSome(count: number): Promise<readonly number[]> {
    const answer = reportOf(this.#child);
    this.#child.send(count);
    const report = await answer;
    assert("tookMs" in report, "the report contains a duration");
    return report.tookMs;
  }
}

function reportOf(child: ChildProcess): Promise<MemberReport> {
  return new Promise((resolve, reject) => {
    const onExit = (code: number | null): void => {
      reject(new Error(`the member ended with ${String(code)}`));
    };
    child.once("exit", onExit);
    child.once("message", (message) => {
      child.off("exit", onExit);
      resolve(message as MemberReport);
    });
  });
}
