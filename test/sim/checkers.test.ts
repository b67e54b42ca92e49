/** Tests the checkers: each detects its violation and accepts correct behavior. */
import { beforeEach, describe, expect, it } from "vitest";

import { encodeEnvelope } from "../../src/master/cluster/machine/log-entry.js";
import type { MemberStatus } from "../../src/master/cluster/raft-backend/member-options.js";
import type { Entry, Message } from "../../src/master/raft/types.js";
import { type Command, encodeCommand } from "../../src/master/state/commands.js";
import type { CommandResult } from "../../src/master/state/outcome.js";
import type { RecoveredLog } from "../../src/master/storage/wal/types.js";
import { CatalogueChecker } from "./catalogue-checker.js";
import { ClientChecker } from "./client-checker.js";
import { RaftChecker } from "./raft-checker.js";
import { originOf, Reference } from "./reference.js";
import { Coverage, Findings } from "./violation.js";
import { indexCreate } from "../support/state/commands.js";

const memberIds = [11, 12, 13];
const nothingRecovered: RecoveredLog = {
  hardState: { term: 0, vote: 0, commit: 0 },
  marker: { logIndex: 0, term: 0 },
  floorLogIndex: 0,
  lastLogIndex: 0,
  entries: [],
  finding: { kind: "created" },
  segmentCount: 1,
};

let findings: Findings;
let reference: Reference;
let raft: RaftChecker;
let clients: ClientChecker;

beforeEach(() => {
  findings = new Findings(
    () => 0,
    () => undefined,
  );
  const coverage = new Coverage();
  reference = new Reference({ findings, coverage });
  reference.found(
    memberIds.map((memberId) => {
      const name = String(memberId);
      return { memberId, nodeId: name, address: `10.0.0.${name}:9300` };
    }),
  );
  raft = new RaftChecker({ findings, coverage, reference });
  clients = new ClientChecker({ findings, coverage, reference });
  for (const [place, memberId] of memberIds.entries()) {
    raft.onOpened(place, memberId, nothingRecovered);
  }
});

function entryOf(logIndex: number, term: number, command: Command, requestNo: number): Entry {
  const data = encodeEnvelope({
    kind: "command",
    epoch: term,
    timeMs: 1000,
    uuid: "u".repeat(22),
    tag: { member: 11, boot: 1, sequence: requestNo },
    origin: originOf(requestNo),
    payload: Buffer.from(encodeCommand(command), "utf8"),
  });
  return { logIndex, term, kind: "normal", data };
}

function append(place: number, seq: number, entries: readonly Entry[], durable: boolean): void {
  const term = entries[0]?.term ?? 1;
  raft.onAppend(place, { seq, entries, hardState: { term, vote: 11, commit: 0 } });
  if (durable) raft.onDurable(place, seq);
}

function statusOf(place: number, changes: Partial<MemberStatus>): MemberStatus {
  return {
    memberId: memberIds[place] ?? 0,
    role: "follower",
    term: 1,
    commitLogIndex: 0,
    appliedLogIndex: 0,
    lastLogIndex: 1,
    stateHash: reference.hashAt(changes.appliedLogIndex ?? 0) ?? "",
    ...changes,
  } as MemberStatus;
}

const deleteLogs: Command = { kind: "index.delete", name: "logs" };
const create = entryOf(1, 1, indexCreate("logs"), 1);

/** The first entry is on two disks and committed by the leader. */
function commitFirst(): void {
  append(0, 1, [create], true);
  append(1, 1, [create], true);
  raft.check(0, statusOf(0, { role: "leader", commitLogIndex: 1 }));
}

const found = (): string | undefined => findings.first?.checker;

describe("the simulator's Raft checker", () => {
  it("accepts a committed entry that two of three members have on disk", () => {
    commitFirst();
    raft.check(1, statusOf(1, { commitLogIndex: 1, appliedLogIndex: 1 }));
    expect(found()).toBeUndefined();
    expect(reference.lastLogIndex).toBe(1);
  });

  it("detects a committed entry that only one of three members has on disk", () => {
    append(0, 1, [create], true);
    append(1, 1, [create], false);
    raft.check(0, statusOf(0, { role: "leader", commitLogIndex: 1 }));
    expect(found()).toBe("commit on a quorum's disks");
  });

  it("detects two leaders in a term", () => {
    raft.check(0, statusOf(0, { role: "leader" }));
    raft.check(1, statusOf(1, { role: "leader" }));
    expect(found()).toBe("one leader per term");
  });

  it("detects a leader that lacks committed entries", () => {
    commitFirst();
    raft.check(2, statusOf(2, { role: "leader", term: 2 }));
    expect(found()).toBe("leader completeness");
  });

  it("accepts a leader of an earlier term that lacks entries committed in a later term", () => {
    append(0, 1, [create], true);
    append(1, 1, [create], true);
    raft.check(0, statusOf(0, { role: "leader", term: 3, commitLogIndex: 1 }));
    raft.check(2, statusOf(2, { role: "leader", term: 2 }));
    expect(found()).toBeUndefined();
  });

  it("detects two different entries with the same log index and term", () => {
    append(0, 1, [create], true);
    append(1, 1, [entryOf(1, 1, indexCreate("books"), 2)], true);
    expect(found()).toBe("log matching");
  });

  it("detects two members that commit different entries at the same log index", () => {
    commitFirst();
    append(2, 1, [entryOf(1, 2, indexCreate("books"), 2)], true);
    raft.check(2, statusOf(2, { term: 2, commitLogIndex: 1 }));
    expect(found()).toBe("committed never changes");
  });

  it("detects a member whose state hash differs from a replay of the committed log", () => {
    commitFirst();
    const stateHash = "0".repeat(32);
    raft.check(1, statusOf(1, { commitLogIndex: 1, appliedLogIndex: 1, stateHash }));
    expect(found()).toBe("equal states");
  });

  it("detects a disk that has lost durable entries", () => {
    append(0, 1, [create], true);
    raft.onOpened(0, 11, { ...nothingRecovered, hardState: { term: 1, vote: 11, commit: 0 } });
    expect(found()).toBe("durable log");
  });

  it("accepts the loss of entries that were not durable", () => {
    append(0, 1, [create], false);
    raft.onOpened(0, 11, nothingRecovered);
    expect(found()).toBeUndefined();
  });

  it.each([
    { hardState: { term: 0, vote: 0, commit: 0 }, checker: "durable term" },
    { hardState: { term: 1, vote: 0, commit: 0 }, checker: "durable vote" },
  ])("detects a restarted member that lost its $checker", ({ hardState, checker }) => {
    append(0, 1, [create], true);
    raft.onOpened(0, 11, { ...nothingRecovered, hardState, lastLogIndex: 1, entries: [create] });
    expect(found()).toBe(checker);
  });

  it("detects a vote that is sent before it is on disk", () => {
    const vote: Message = { kind: "voteResponse", from: 12, to: 11, term: 1, reject: false };
    raft.onSent(1, [vote]);
    expect(found()).toBe("promise before disk");
  });

  it("detects a follower that replaces a log entry and acknowledges the new entry before the disk write", () => {
    const acknowledged: Message = {
      kind: "appendResponse",
      from: 12,
      to: 11,
      term: 2,
      logIndex: 1,
      reject: false,
      hintLogIndex: 0,
      hintTerm: 0,
    };
    append(1, 1, [create, entryOf(2, 1, indexCreate("books"), 2)], true);
    append(1, 2, [entryOf(1, 2, indexCreate("maps"), 3)], false);
    raft.onSent(1, [{ ...acknowledged, term: 1 }]);
    expect(found()).toBeUndefined();
    raft.onSent(1, [acknowledged]);
    expect(found()).toBe("promise before disk");
  });

  it("accepts a follower's late acknowledgement of overwritten entries", () => {
    const acknowledged: Message = {
      kind: "appendResponse",
      from: 12,
      to: 11,
      term: 1,
      logIndex: 2,
      reject: false,
      hintLogIndex: 0,
      hintTerm: 0,
    };
    append(1, 1, [create, entryOf(2, 1, indexCreate("books"), 2)], false);
    append(1, 2, [entryOf(1, 2, indexCreate("maps"), 3)], true);
    raft.onSent(1, [acknowledged]);
    expect(found()).toBeUndefined();
    raft.onSent(1, [{ ...acknowledged, logIndex: 3 }]);
    expect(found()).toBe("promise before disk");
  });

  it("detects a member that votes for two candidates in one term", () => {
    const vote: Message = { kind: "voteResponse", from: 12, to: 11, term: 1, reject: false };
    append(1, 1, [], true);
    raft.onSent(1, [vote]);
    expect(found()).toBeUndefined();
    raft.onAppend(1, { seq: 2, entries: [], hardState: { term: 1, vote: 13, commit: 0 } });
    raft.onDurable(1, 2);
    raft.onSent(1, [{ ...vote, to: 13 }]);
    expect(found()).toBe("one vote per term");
  });
});

describe("the simulator's checker of index creations and deletions", () => {
  const logs = indexCreate("logs");
  const done: CommandResult = { ok: true, indexUuid: "u".repeat(22), items: [] };
  let catalogue: CatalogueChecker;

  beforeEach(() => {
    commitFirst();
    catalogue = new CatalogueChecker(findings);
    catalogue.applied(logs, done, reference.state);
  });

  it("accepts index_already_exists for a second creation of an index", () => {
    const exists = { ok: false, code: "index_already_exists", message: "", details: {} } as const;
    catalogue.applied(logs, exists, reference.state);
    expect(found()).toBeUndefined();
  });

  it.each([
    { what: "an index that is created twice", command: logs, result: done },
    { what: "an index that still exists after its deletion", command: deleteLogs, result: done },
    {
      what: "the rejection of a valid deletion",
      command: deleteLogs,
      result: { ok: false, code: "version_conflict", message: "", details: {} } as const,
    },
  ])("detects $what", ({ command, result }) => {
    catalogue.applied(command, result, { ...reference.state, version: 2 });
    expect(found()).toBe("catalogue");
  });
});

describe("the simulator's checker of client responses", () => {
  const acknowledge = (version: number): void => {
    const committed = reference.committed(1);
    if (committed === undefined) throw new Error("the request is committed");
    clients.wrote(1, clients.invoke(), { version, result: committed.result });
    clients.settle();
  };

  it("accepts a response that matches the committed write", () => {
    commitFirst();
    acknowledge(1);
    expect(found()).toBeUndefined();
  });

  it("detects a response whose version differs from the committed version", () => {
    commitFirst();
    acknowledge(2);
    expect(found()).toBe("right answer");
  });

  it("detects an acknowledged write that is not committed", () => {
    append(0, 1, [create], true);
    const result = { ok: true, indexUuid: "", items: [] } as const;
    clients.wrote(1, clients.invoke(), { version: 1, result });
    clients.settle();
    expect(found()).toBe("acknowledged is committed");
  });

  it("detects a request that was applied twice", () => {
    commitFirst();
    const again = entryOf(2, 1, indexCreate("logs"), 1);
    append(0, 2, [again], true);
    append(1, 2, [again], true);
    raft.check(0, statusOf(0, { role: "leader", commitLogIndex: 2 }));
    expect(found()).toBe("once only");
  });

  it("detects a stale read that misses an already acknowledged write", () => {
    const before = reference.state;
    commitFirst();
    acknowledge(1);
    const leader = { epoch: 1, nodeId: "", grpcAddress: "", electedAtMs: 0, isSelf: true };
    clients.read(clients.invoke(), { state: before, leader, stale: false });
    clients.settle();
    expect(found()).toBe("linearizable");
  });

  it("detects a request that is committed although the client received a rejection", () => {
    clients.failed(1, "no_leader");
    commitFirst();
    clients.finish();
    expect(found()).toBe("nothing was proposed");
  });

  it("accepts a committed request whose client received an unknown outcome", () => {
    clients.failed(1, "leader_lost");
    commitFirst();
    clients.finish();
    expect(found()).toBeUndefined();
  });
});
