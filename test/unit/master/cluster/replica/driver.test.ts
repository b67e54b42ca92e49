/**
 * Tests the loop around the core: failures of the core, large commits, and which answers are sent.
 */
import { describe, expect, it, vi } from "vitest";

import {
  Driver,
  type DriverEvents,
} from "../../../../../src/master/cluster/raft-backend/replica/driver.js";
import { WriteTimer } from "../../../../../src/master/cluster/raft-backend/replica/write-timer.js";
import { encodeEnvelope } from "../../../../../src/master/cluster/machine/log-entry.js";
import { Machine } from "../../../../../src/master/cluster/machine/machine.js";
import {
  emptyMachineState,
  hashText,
} from "../../../../../src/master/cluster/machine/machine-codec.js";
import {
  encodeNote,
  foundingDirectory,
} from "../../../../../src/master/cluster/machine/member-directory.js";
import { createRandom } from "../../../../../src/common/base/random.js";
import { defaultRaftConfig } from "../../../../../src/master/raft/limits.js";
import { encodeMembershipChange } from "../../../../../src/master/raft/membership.js";
import { RaftNode } from "../../../../../src/master/raft/node.js";
import type { Entry, Message } from "../../../../../src/master/raft/types.js";
import { type Command, encodeCommand } from "../../../../../src/master/state/commands.js";
import { silentLogger } from "../../../../support/cluster/silent-logger.js";
import { nodeRegister } from "../../../../support/state/commands.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

const founders = [{ memberId: 1, nodeId: "m1", address: "10.0.0.1:9300" }];

/** A core that fails every call. */
class FailingNode extends RaftNode {
  override hasReady(): boolean {
    throw new Error("the core asserts");
  }
}

function failingNode(): RaftNode {
  const { membership } = foundingDirectory(founders);
  return new FailingNode(defaultRaftConfig(1, createRandom(1)), {
    hardState: { term: 0, vote: 0, commit: 0 },
    snapshot: { logIndex: 0, term: 0, membership },
    entries: [],
    applied: 0,
    membership,
  });
}

interface Loop {
  readonly driver: Driver;
  readonly machine: Machine;
  readonly fatal: unknown[];
  /** Callbacks for the next iteration. */
  readonly later: (() => void)[];
  /** Positions of the reported membership changes. */
  readonly told: number[];
  readonly sent: Message[];
  readonly clock: VirtualClock;
  /** Number of entries in each batch for the log. */
  readonly logged: number[];
}

function loopOf(node: RaftNode): Loop {
  const fatal: unknown[] = [];
  const later: (() => void)[] = [];
  const told: number[] = [];
  const sent: Message[] = [];
  const clock = new VirtualClock();
  const logged: number[] = [];
  const ignore = (): void => undefined;
  const events: DriverEvents = {
    onSoftState: ignore,
    onApplied: ignore,
    onBatchApplied: ignore,
    onInstalled: ignore,
    onInstallDurable: ignore,
    onReadState: ignore,
    onVoteGranted: ignore,
    onMembershipDurable: (logIndex) => {
      expect(machine.state.logIndex).toBeGreaterThanOrEqual(logIndex);
      told.push(logIndex);
    },
  };
  const machine = new Machine(emptyMachineState(founders), hashText);
  let onDurable: (seq: number) => void = ignore;
  const log = {
    append: ({
      seq,
      entries,
    }: {
      readonly seq: number;
      readonly entries: readonly Entry[];
    }): void => {
      logged.push(entries.length);
      later.push(() => {
        onDurable(seq);
      });
    },
    onDurable: (callback: (seq: number) => void): void => {
      onDurable = callback;
    },
  };
  const driver = new Driver(
    {
      node,
      machine,
      log,
      logger: silentLogger,
      beforeReady: ignore,
      events,
      onSnapshotOffered: ignore,
      onLogContradicted: ignore,
      onFatal: (error) => fatal.push(error),
      send: (messages) => sent.push(...messages),
      soon: (callback) => later.push(callback),
      clock,
      writeTimer: new WriteTimer(new VirtualClock(), ignore),
      tickMs: 100,
    },
    { term: 0, vote: 0, commit: 0 },
  );
  return { driver, machine, fatal, later, told, sent, clock, logged };
}

describe("many entries that are committed at once", () => {
  it.each([false, true])(
    "are applied over several event loop iterations (includesMembershipChange=%s)",
    (changesMembers) => {
      const { membership } = foundingDirectory(founders);
      const entries = Array.from({ length: 450 }, (_, n) =>
        entryOf(n + 1, nodeRegister(`n${String(n + 1)}`)),
      );
      if (changesMembers) entries.push(newLearner(451, 2));
      const node = new RaftNode(defaultRaftConfig(1, createRandom(1)), {
        hardState: { term: 1, vote: 1, commit: entries.length },
        snapshot: { logIndex: 0, term: 0, membership },
        entries,
        applied: 0,
        membership,
      });
      const { driver, machine, fatal, later, told } = loopOf(node);
      driver.start();
      const appliedPerTurn: number[] = [];
      for (let turn = later.shift(); turn !== undefined; turn = later.shift()) {
        const before = machine.state.logIndex;
        turn();
        appliedPerTurn.push(machine.state.logIndex - before);
      }
      expect(fatal).toEqual([]);
      expect(machine.state.cluster.nodes.size).toBe(450);
      expect(node.inspect().applied).toBe(entries.length);
      expect(told).toEqual(changesMembers ? [451] : []);
      expect(Math.max(...appliedPerTurn)).toBeLessThanOrEqual(100);
    },
  );

  it("are applied one per event loop iteration if each is slow", () => {
    const { membership } = foundingDirectory(founders);
    const entries = [1, 2, 3].map((n) => entryOf(n, nodeRegister(`n${String(n)}`)));
    const node = new RaftNode(defaultRaftConfig(1, createRandom(1)), {
      hardState: { term: 1, vote: 1, commit: entries.length },
      snapshot: { logIndex: 0, term: 0, membership },
      entries,
      applied: 0,
      membership,
    });
    const { driver, machine, later, clock } = loopOf(node);
    vi.spyOn(clock, "monotonicMs").mockImplementation(() => 20 * machine.state.logIndex);
    driver.start();
    const applied = new Set([machine.state.logIndex]);
    for (let turn = later.shift(); turn !== undefined; turn = later.shift()) {
      turn();
      applied.add(machine.state.logIndex);
    }
    expect([...applied].filter((logIndex) => logIndex > 0)).toEqual([1, 2, 3]);
  });
});

function newLearner(logIndex: number, memberId: number): Entry {
  const [nodeId, address] = [`m${String(memberId)}`, `10.0.0.${String(memberId)}:9300`];
  const add = { memberId, nodeId, address, promotes: false, replaces: 0 };
  const steps = [{ kind: "addLearner", member: memberId }] as const;
  const context = encodeNote({ add, origin: "test" });
  const data = encodeMembershipChange({ transition: "auto", steps, context });
  return { logIndex, term: 1, kind: "membership", data };
}

function entryOf(logIndex: number, command: Command): Entry {
  const data = encodeEnvelope({
    kind: "command",
    epoch: 1,
    timeMs: 1,
    uuid: "u".repeat(22),
    origin: "test",
    tag: { member: 1, boot: 1, sequence: logIndex },
    payload: Buffer.from(encodeCommand(command), "utf8"),
  });
  return { logIndex, term: 1, kind: "normal", data };
}

const others = [2, 3].map((memberId) => ({
  memberId,
  nodeId: `m${String(memberId)}`,
  address: `10.0.0.${String(memberId)}:9300`,
}));

function follower(): Loop & { readonly hear: (message: Partial<Message>) => readonly Message[] } {
  const { membership } = foundingDirectory([...founders, ...others]);
  const node = new RaftNode(defaultRaftConfig(1, createRandom(1)), {
    hardState: { term: 1, vote: 2, commit: 0 },
    snapshot: { logIndex: 0, term: 0, membership },
    entries: [],
    applied: 0,
    membership,
  });
  const loop = loopOf(node);
  return {
    ...loop,
    hear: (message) => {
      loop.driver.onMessages([{ from: 2, to: 1, term: 1, ...message } as Message]);
      for (let turn = loop.later.shift(); turn !== undefined; turn = loop.later.shift()) turn();
      return loop.sent.splice(0);
    },
  };
}

describe("a follower's responses to the leader", () => {
  const entry: Entry = { logIndex: 1, term: 1, kind: "normal", data: new Uint8Array(0) };
  const first = { kind: "append", prevLogIndex: 0, prevLogTerm: 0, commit: 0 } as const;
  const next = { ...first, prevLogIndex: 1, prevLogTerm: 1, entries: [] };

  it("are omitted for an append that only updates the commit position", () => {
    const { hear, fatal } = follower();
    expect(hear({ ...first, entries: [entry] })).toMatchObject([{ logIndex: 1, reject: false }]);
    expect(hear({ ...next, commit: 1 })).toEqual([]);
    const second = { ...entry, logIndex: 2 };
    expect(hear({ ...next, commit: 1, entries: [second] })).toMatchObject([{ logIndex: 2 }]);
    expect(fatal).toEqual([]);
  });

  it("are repeated if the leader repeats an append request", () => {
    const { hear } = follower();
    hear({ ...first, entries: [entry] });
    expect(hear({ ...next, commit: 1 })).toEqual([]);
    const answer = { kind: "appendResponse", logIndex: 1, reject: false };
    expect(hear({ ...next, commit: 1 })).toMatchObject([answer]);
    expect(hear({ ...next, commit: 1 })).toMatchObject([answer]);
    expect(hear({ ...first, entries: [entry], commit: 1 })).toMatchObject([answer]);
  });

  it("are always sent after a rejected append or a term change", () => {
    const { hear } = follower();
    hear({ ...first, entries: [entry] });
    const beyond = { ...next, prevLogIndex: 5, prevLogTerm: 1 };
    expect(hear(beyond)).toMatchObject([{ reject: true }]);
    expect(hear(beyond)).toMatchObject([{ reject: true }]);
    expect(hear(next)).toMatchObject([{ logIndex: 1, reject: false }]);
    expect(hear({ ...next, from: 3, term: 2 })).toMatchObject([{ to: 3, logIndex: 1 }]);
  });
});

describe("a member that was stopped", () => {
  const ask = { from: 3, to: 1, term: 2 } as const;
  const wanted = {
    ...ask,
    kind: "vote",
    lastLogIndex: 0,
    lastLogTerm: 0,
    transfer: false,
  } as const;
  const offered = { ...ask, kind: "append", prevLogIndex: 0, prevLogTerm: 0, commit: 0 } as const;
  const entry: Entry = { logIndex: 1, term: 2, kind: "normal", data: new Uint8Array(0) };

  it.each([
    ["sends no vote", wanted],
    ["acknowledges no entry", { ...offered, entries: [entry] }],
  ])("%s, even if a pending write to its log completes afterwards", (_, message) => {
    const { driver, later, sent, fatal } = follower();
    driver.onMessages([message]);
    expect(later).toHaveLength(1);
    driver.stop();
    for (let turn = later.shift(); turn !== undefined; turn = later.shift()) turn();
    expect(sent).toEqual([]);
    expect(fatal).toEqual([]);
  });
});

describe("incoming Raft messages", () => {
  const heartbeat = {
    kind: "heartbeat",
    from: 2,
    to: 1,
    term: 1,
    commit: 0,
    readRound: 0,
  } as const;

  it("are answered synchronously if the member is idle", () => {
    const { driver, later, sent } = follower();
    driver.onMessages([heartbeat]);
    expect(sent).toMatchObject([{ kind: "heartbeatResponse" }]);
    expect(later).toEqual([]);
    driver.wake();
    driver.onMessages([heartbeat]);
    expect(sent).toHaveLength(1);
    later.shift()?.();
    expect(sent).toHaveLength(2);
    expect(later).toEqual([]);
  });
});

describe("proposals to a leader", () => {
  const run = ({ later }: Loop): void => {
    for (let turn = later.shift(); turn !== undefined; turn = later.shift()) turn();
  };

  it("are batched for at most 1 ms while many earlier proposals are uncommitted", () => {
    const { membership } = foundingDirectory(founders);
    const node = new RaftNode(defaultRaftConfig(1, createRandom(1)), {
      hardState: { term: 0, vote: 0, commit: 0 },
      snapshot: { logIndex: 0, term: 0, membership },
      entries: [],
      applied: 0,
      membership,
    });
    const loop = loopOf(node);
    const { driver, later, clock, logged, fatal } = loop;
    driver.withNode((core) => {
      core.stepLocal({ kind: "hup" });
    });
    run(loop);
    expect(node.inspect()).toMatchObject({ role: "leader", commit: 1 });
    logged.length = 0;
    const propose = (): void => {
      expect(driver.propose(new Uint8Array(0)).ok).toBe(true);
    };
    for (let i = 0; i < 8; i += 1) propose();
    later.shift()?.();
    expect(logged).toEqual([8]);
    const onDurable = later.splice(0);
    propose();
    propose();
    expect(later).toEqual([]);
    clock.advanceSync(1);
    run(loop);
    expect(logged).toEqual([8, 2]);
    later.push(...onDurable);
    run(loop);
    expect(node.inspect()).toMatchObject({ commit: 11, applied: 11 });
    expect(fatal).toEqual([]);
  });
});

describe("the commit of a membership change", () => {
  it("is sent to the followers at once, even before the change is durable on the leader", () => {
    const { driver, hear, later, sent, fatal } = follower();
    hear({ kind: "timeoutNow" });
    hear({ kind: "voteResponse", term: 2, reject: false });
    const acknowledge = (logIndex: number): void => {
      const answer = { kind: "appendResponse", to: 1, term: 2, logIndex, reject: false } as const;
      const noHint = { hintLogIndex: 0, hintTerm: 0 };
      driver.onMessages([2, 3].map((from) => ({ ...answer, ...noHint, from })));
    };
    acknowledge(1);
    sent.length = 0;
    driver.withNode((core) => {
      const steps = [{ kind: "remove", member: 3 }] as const;
      const change = { transition: "jointImplicit", steps, context: new Uint8Array(0) } as const;
      expect(core.proposeMembership(change).ok).toBe(true);
    });
    later.shift()?.();
    expect(sent.splice(0)).toMatchObject([
      { to: 2, entries: [{ logIndex: 2 }] },
      { to: 3, entries: [{ logIndex: 2 }] },
    ]);
    acknowledge(2);
    expect(sent).toMatchObject([
      { kind: "append", to: 2, entries: [], commit: 2 },
      { kind: "append", to: 3, entries: [], commit: 2 },
    ]);
    expect(fatal).toEqual([]);
  });

  it.each([0, 3])(
    "is announced immediately by a new leader if %i large log entries precede the change",
    (count) => {
      const { driver, hear, sent, fatal } = follower();
      const { committedBytesMax } = defaultRaftConfig(1, createRandom(1));
      const changes = { "cluster.large": "x".repeat(committedBytesMax) };
      const large = Array.from({ length: count }, (_, at) =>
        entryOf(at + 1, { kind: "cluster.settings", changes }),
      );
      const entries = [...large, newLearner(count + 1, 4)];
      hear({ kind: "append", prevLogIndex: 0, prevLogTerm: 0, commit: 0, entries });
      hear({ kind: "timeoutNow" });
      hear({ kind: "voteResponse", term: 2, reject: false });
      const logIndex = count + 2;
      const answer = { kind: "appendResponse", to: 1, term: 2, logIndex, reject: false } as const;
      driver.onMessages([2, 3].map((from) => ({ ...answer, hintLogIndex: 0, hintTerm: 0, from })));
      expect(sent.filter(({ to }) => to !== 4)).toMatchObject([
        { kind: "append", to: 2, entries: [], commit: logIndex },
        { kind: "append", to: 3, entries: [], commit: logIndex },
      ]);
      expect(fatal).toEqual([]);
    },
  );
});

describe("an exception in the Raft algorithm", () => {
  it("is reported once as a fatal error instead of being thrown to callers", () => {
    const { driver, fatal, later } = loopOf(failingNode());
    driver.start();
    for (const callback of later.splice(0)) callback();
    driver.wake();
    expect(fatal).toHaveLength(1);
    expect(String(fatal[0])).toContain("the core asserts");
    expect(later).toHaveLength(0);
  });
});
