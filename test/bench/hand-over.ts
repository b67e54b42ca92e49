/**
 * Measures a planned leadership transfer as a writer sees it: the longest time between two
 * acknowledged writes. The writer stays connected to one member, which over the rounds is the old
 * leader, the new leader, or neither.
 */
import { setTimeout as wait } from "node:timers/promises";

import { credentials } from "@grpc/grpc-js";

import { assertDefined } from "../../src/common/base/assert.js";
import type { TransferLeadershipResponse__Output } from "../../src/common/generated/quidditch/master/TransferLeadershipResponse.js";
import { wire } from "../../src/common/net/protocol/load.js";
import { longestGap } from "../faults/chaos/recorder.js";
import { unary, type MasterClient } from "../support/master-client.js";
import type { Run } from "./compare.js";
import { BenchMasters } from "./bench-masters.js";
import { formatMs, formatTable, type Part } from "./report.js";
import { median } from "./statistics.js";

const barMs = 100;
/** Writes before a hand-over and after it. */
const steadyMs = 400;
const nsPerMs = 1_000_000;

/** Hands leadership over once for every round. */
export async function benchHandOver(run: Run): Promise<Part> {
  run.say("starting the cluster");
  const masters = await BenchMasters.start(run);
  const writer = new HandOverWriter(assertDefined(masters.clients(0)[0], "there are clients"));
  const writing = writer.run();
  const admin = new wire.AdminService(masters.cluster.grpcAddress(0), credentials.createInsecure());
  const usualMs: number[] = [];
  const gapsMs: number[] = [];
  try {
    await wait(steadyMs);
    for (let round = 1; round <= run.rounds; round += 1) {
      run.say(`hand-over ${String(round)} of ${String(run.rounds)}`);
      const calmNs = nowNs();
      await wait(steadyMs);
      const fromNs = nowNs();
      await unary<TransferLeadershipResponse__Output>((deadline, callback) => {
        admin.TransferLeadership({ member_id: 0 }, { deadline }, callback);
      });
      await wait(steadyMs);
      usualMs.push(longestGap(writer.acknowledgedNs, calmNs, fromNs).lengthMs);
      gapsMs.push(longestGap(writer.acknowledgedNs, fromNs, nowNs()).lengthMs);
    }
  } finally {
    admin.close();
    writer.stop();
    await writing;
  }
  if (writer.failure !== undefined) throw writer.failure;
  const row = (name: string, figures: readonly number[]): readonly string[] => [
    name,
    ...[Math.min(...figures), median(figures), Math.max(...figures)].map(formatMs),
  ];
  return {
    lines: [
      "longest time between two acknowledged writes of one writer",
      "",
      ...formatTable(
        ["", "min ms", "median ms", "max ms"],
        [row("around a hand-over", gapsMs), row("as long a time before it", usualMs)],
      ),
    ],
    verdicts: [
      {
        bar: `planned hand-over, longest pause of a writer, median: < ${String(barMs)} ms`,
        measured: `${formatMs(median(gapsMs))} ms`,
        met: median(gapsMs) < barMs,
      },
    ],
  };
}

/** One client that creates indices all the time. */
class HandOverWriter {
  readonly acknowledgedNs: number[] = [];
  readonly #client: MasterClient;
  #isStopped = false;
  /** Set after the first failed call, which ends the writes. */
  failure: Error | undefined;

  constructor(client: MasterClient) {
    this.#client = client;
  }

  async run(): Promise<void> {
    try {
      while (!this.#isStopped) {
        await this.#client.createIndex(`hand-over-${String(this.acknowledgedNs.length)}`);
        this.acknowledgedNs.push(nowNs());
      }
    } catch (thrown) {
      this.failure = new Error("a write failed during a hand-over", { cause: thrown });
    }
  }

  stop(): void {
    this.#isStopped = true;
  }
}

function nowNs(): number {
  return performance.now() * nsPerMs;
}
