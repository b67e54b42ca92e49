/** A disk is reset to a copy that was taken while its member ran, so the start count is right. */
import { describe, expect, it, onTestFinished } from "vitest";

import { exitCode } from "../../../../../src/common/base/errors.js";
import { positionsSaveDelayMs } from "../../../../../src/master/cluster/limits.js";
import { BootLedger } from "../../../../../src/master/cluster/raft-backend/recovery/boot-ledger.js";
import type { DurablePosition } from "../../../../../src/master/peers/types.js";
import type { Message } from "../../../../../src/master/raft/types.js";
import { prepareDataDirectory } from "../../../../../src/master/storage/data-directory.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import {
  indexNamesAt,
  untilAllVote,
  createIndexAt,
} from "../../../../support/cluster/member-operations.js";
import { backUpDirectory } from "../../../../support/cluster/damage.js";
import { SimCluster } from "../../../../support/cluster/sim-cluster.js";
import { MemoryDisk } from "../../../../support/storage/memory-disk.js";

function at(term: number, logIndex: number, more: Partial<DurablePosition> = {}): DurablePosition {
  return { term, vote: 0, logIndex, logTerm: term, commitLogIndex: 0, ...more };
}

describe("the check for data loss on a restarted peer", () => {
  const route = { from: 2, to: 1, term: 4 };
  const hints = { hintLogIndex: 0, hintTerm: 0 };
  const acknowledged: Message = {
    kind: "appendResponse",
    ...route,
    ...hints,
    logIndex: 9,
    reject: false,
  };
  const voted: Message = { kind: "voteResponse", ...route, reject: false };

  function openLedger(disk: MemoryDisk, clock: VirtualClock, errors: unknown[] = []): BootLedger {
    prepareDataDirectory(disk, "/data");
    const ledger = BootLedger.open("/data", 1, {
      disk,
      clock,
      onError: (error) => errors.push(error),
    });
    ledger.admits(2, { count: 1, nonces: [10] });
    return ledger;
  }

  it.each<[string, Message | DurablePosition, DurablePosition | undefined, boolean]>([
    [
      "finds no loss if the peer has all entries that it had reported as durable",
      at(4, 9),
      at(4, 9),
      true,
    ],
    [
      "finds a loss if the peer lacks an entry that it had reported as durable",
      at(4, 9),
      at(4, 8),
      false,
    ],
    ["finds a loss if the peer lacks an acknowledged entry", acknowledged, at(4, 8), false],
    ["finds a loss if the peer's Raft term has decreased", acknowledged, at(3, 20), false],
    ["finds a loss if the peer has forgotten its vote", voted, at(4, 9), false],
    [
      "finds no loss if the peer remembers the vote that it cast",
      voted,
      at(4, 0, { vote: 1 }),
      true,
    ],
    [
      "finds a loss if the peer's log is longer but ends in an earlier term",
      at(4, 9),
      at(4, 12, { logTerm: 3 }),
      false,
    ],
    [
      "finds no loss if a later leader truncated the peer's log",
      at(4, 9),
      at(5, 6, { logTerm: 2 }),
      true,
    ],
    [
      "finds no loss if the current leader truncated the peer's log",
      at(4, 9, { logTerm: 3 }),
      at(4, 6, { logTerm: 2 }),
      true,
    ],
    [
      "finds a loss if the peer lacks a committed entry, even in a higher term",
      at(4, 9, { commitLogIndex: 7 }),
      at(5, 6),
      false,
    ],
    [
      "finds no loss if the peer never acknowledged the missing entries",
      { ...acknowledged, reject: true },
      at(4, 2),
      true,
    ],
    [
      "finds no loss if the peer has forgotten only a pre-vote",
      { ...voted, kind: "preVoteResponse" },
      at(3, 2),
      true,
    ],
    [
      "finds no loss if the peer runs an older release that reports no log position",
      at(4, 9),
      undefined,
      true,
    ],
  ])("%s", async (_, proof, start, isAdmitted) => {
    const disk = new MemoryDisk();
    const clock = new VirtualClock();
    const ledger = openLedger(disk, clock);
    if ("kind" in proof) ledger.onMessages([proof]);
    else ledger.onReport(2, { durable: proof });
    await ledger.close();
    expect(openLedger(disk, clock).admits(2, { count: 2, nonces: [11, 10] }, start)).toBe(
      isAdmitted,
    );
  });

  it.each(["ENOSPC", "EMFILE"] as const)(
    "tolerates the local file system error %s",
    async (code) => {
      const disk = new MemoryDisk();
      const clock = new VirtualClock();
      const errors: unknown[] = [];
      await openLedger(disk, clock).close();
      const ledger = openLedger(disk, clock, errors);
      const before = disk.mutations;
      ledger.onMessages([acknowledged]);
      expect(disk.mutations).toBe(before);
      if (code === "ENOSPC") disk.capacityBytes = 0;
      else disk.failure = { mutation: before + 1, code };
      clock.advanceSync(positionsSaveDelayMs);
      await ledger.close();
      expect(disk.mutations).toBeGreaterThan(before);
      expect(errors).toEqual([]);
    },
  );
});

describe("a follower", () => {
  async function formed(): Promise<{ members: SimCluster; a: number; b: number; c: number }> {
    const members = await SimCluster.formed({ size: 3 });
    onTestFinished(() => members.close());
    const a = await members.leader();
    await createIndexAt(members, a, "first");
    await members.waitForAgreement();
    const [b = 0, c = 0] = members.others(a);
    return { members, a, b, c };
  }

  it("with a rolled-back disk exits instead of voting for an outdated candidate", async () => {
    const { members, a, b, c } = await formed();
    await members.pass(3000);
    const reset = backUpDirectory(members.paths(b).directory);
    await createIndexAt(members, a, "second");
    await members.pass(2000);
    await members.stop(c);
    await createIndexAt(members, a, "precious");
    for (const place of [b, a]) await members.stop(place);
    reset();
    for (const place of [c, b]) await members.restart(place);
    await members.until("the copy is rejected", () => members.fatal.length > 0);
    expect(members.takeFatal()).toMatchObject([
      { exit: exitCode.temporary, details: { reason: "boot-regress" } },
    ]);
    await members.stop(b);
    for (const place of [a, b]) await members.restart(place);
    await untilAllVote(members);
    expect(indexNamesAt(members, b)).toEqual(["first", "precious", "second"]);
  });

  it("stops if the leader lacks an entry that this follower has committed", async () => {
    const { members, b, c } = await formed();
    const { term, commitLogIndex: commit } = members.status(b);
    const route = { from: members.idOf(c), to: members.idOf(b), term: term + 1 };
    const previous = { prevLogIndex: commit, prevLogTerm: term + 1 };
    const append: Message = { kind: "append", ...route, ...previous, entries: [], commit };
    members.transport(b).handlers.onMessages([append]);
    await members.until("it stops", () => members.fatal.length > 0);
    expect(members.takeFatal()).toMatchObject([{ details: { reason: "log-diverged" } }]);
  });

  it("stops if its log lacks entries that it had acknowledged to the leader", async () => {
    const { members, a, b } = await formed();
    const { term, lastLogIndex } = members.status(b);
    const route = { from: members.idOf(a), to: members.idOf(b), term };
    members
      .transport(b)
      .handlers.onMessages([
        { kind: "heartbeat", ...route, commit: lastLogIndex + 1, readRound: 0 },
      ]);
    await members.until("it stops", () => members.fatal.length > 0);
    expect(members.takeFatal()).toMatchObject([{ details: { reason: "entries-lost" } }]);
    await members.stop(b);
    await members.restart(b);
    await untilAllVote(members);
    expect(members.idOf(b)).not.toBe(route.to);
  });
});
