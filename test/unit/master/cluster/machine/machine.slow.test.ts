/** The state machine of a member: what each kind of entry does, and which ones stop it. */
import { encodeMembershipChange } from "../../../../../src/master/raft/membership.js";
import { type Command, encodeCommand } from "../../../../../src/master/state/commands.js";
import { describe, expect, it } from "vitest";

import { FatalError } from "../../../../../src/common/base/errors.js";
import {
  encodeEnvelope,
  type Envelope,
} from "../../../../../src/master/cluster/machine/log-entry.js";
import {
  encodeLeader,
  Machine,
  type EpochLeader,
} from "../../../../../src/master/cluster/machine/machine.js";
import {
  buildMachineState,
  collectState,
  comparableHash,
  decodeItemLine,
  decodeMeta,
  emptyMachineState,
  encodeItemLine,
  encodeMeta,
  hashText,
  metaOf,
} from "../../../../../src/master/cluster/machine/machine-codec.js";
import {
  readSnapshot,
  receiveSnapshot,
  writeSnapshot,
} from "../../../../../src/master/cluster/raft-backend/persistence/snapshots.js";
import type { Entry, MembershipStep } from "../../../../../src/master/raft/types.js";
import { hashState } from "../../../../../src/master/state/encoding/hash.js";
import { itemsOf } from "../../../../../src/master/state/encoding/items.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import {
  snapshotId,
  SnapshotStore,
} from "../../../../../src/master/storage/snapshot/snapshot-store.js";
import { indexCreate, nodeRegister } from "../../../../support/state/commands.js";
import { MemoryDisk } from "../../../../support/storage/memory-disk.js";

const tag = { member: 1, boot: 2, sequence: 3 };
const leader: EpochLeader = {
  epoch: 4,
  memberId: 1,
  nodeId: "m1",
  grpcAddress: "a:1",
  electedAtMs: 50,
};
const founders = [1, 2, 3].map((memberId) => ({
  memberId,
  nodeId: `m${String(memberId)}`,
  address: `h${String(memberId)}:1`,
}));

function entry(logIndex: number, data: Uint8Array, term = 4): Entry {
  return { logIndex, term, kind: "normal", data };
}

function envelope(payload: string | Uint8Array, more: Partial<Envelope> = {}): Uint8Array {
  return encodeEnvelope({
    kind: "command",
    epoch: 4,
    timeMs: 100,
    tag,
    uuid: "u".repeat(22),
    origin: "test",
    payload: typeof payload === "string" ? Buffer.from(payload) : payload,
    ...more,
  });
}

function command(value: Command, timeMs = 100): Uint8Array {
  return envelope(encodeCommand(value), { timeMs });
}

/** A change of one step; `note` is JSON or, as text, bytes. */
function membershipEntry(
  logIndex: number,
  kind: MembershipStep["kind"],
  member: number,
  note: object | string,
): Entry {
  const text = typeof note === "string" ? note : JSON.stringify({ version: 1, ...note });
  const context = Buffer.from(text, "utf8");
  const data = encodeMembershipChange({ transition: "auto", steps: [{ kind, member }], context });
  return { ...entry(logIndex, data), kind: "membership" };
}

function machineWith(...commands: readonly Command[]): Machine {
  const machine = new Machine(emptyMachineState(founders), hashText);
  for (const [at, one] of commands.entries()) machine.applyEntry(entry(at + 1, command(one)));
  return machine;
}

describe("the state machine", () => {
  it("updates its version, log position and state hash when it applies a command", () => {
    const machine = machineWith(nodeRegister("n1"), indexCreate("a"), indexCreate("b"));
    expect(machine.state).toMatchObject({ logIndex: 3, term: 4 });
    expect(machine.state.cluster.version).toBe(3);
    expect(machine.state.hash).toBe(hashState(machine.state.cluster, hashText));
    expect(machine.state.hash).not.toBe(machineWith(indexCreate("a")).state.hash);
  });

  it("advances its log position but keeps the cluster state when it rejects a command", () => {
    const machine = machineWith(indexCreate("a"));
    const before = machine.state;
    const applied = machine.applyEntry(entry(2, command(indexCreate("a"))));
    expect(applied).toMatchObject({ tag, delta: undefined });
    expect(applied.result?.ok).toBe(false);
    expect(machine.state.cluster).toBe(before.cluster);
    expect(machine.state).toMatchObject({ logIndex: 2, hash: before.hash });
  });

  it.each<[string, Command]>([
    ["an accepted command", indexCreate("b")],
    ["a rejected command", indexCreate("a")],
    ["a node registration", nodeRegister("n1")],
  ])("gives the same result for %s with and without speculative execution", (_, prepared) => {
    const [machine, other] = [machineWith(indexCreate("a")), machineWith(indexCreate("a"))];
    const next = entry(2, command(prepared));
    const before = machine.state;
    machine.prepare(next);
    expect(machine.state).toBe(before);
    const applied = machine.applyEntry(next);
    expect(applied).toEqual(other.applyEntry(next));
    expect(applied.delta?.before ?? before.cluster).toBe(before.cluster);
    expect(machine.state).toEqual(other.state);
    expect(machine.state.hash).toBe(hashState(machine.state.cluster, hashText));
  });

  const names = ["a", "b", "c"];
  const existing: readonly Command[] = [
    { kind: "cluster.upgrade", featureVersion: featureVersionMax },
    ...names.map((name) => indexCreate(name)),
  ];
  const alias = { action: "add", alias: "all", filter: "", options: {}, indexName: "a" } as const;

  it.each<Command>([
    { kind: "index.aliases", actions: [{ ...alias, otherIndices: ["b", "c"] }] },
    { kind: "index.mappings", name: "a", mapping: '{"properties":{"x":{"type":"long"}}}' },
    indexCreate("d"),
  ])("gives the same result for the command $kind if execution is paused and resumed", (long) => {
    const next = entry(existing.length + 1, command(long));
    const other = machineWith(...existing);
    const expected = other.applyEntry(next);
    expect(expected.result?.ok).toBe(true);
    let stepsCount = 0;
    for (let isComplete = false; !isComplete; stepsCount += 1) {
      const machine = machineWith(...existing);
      const before = machine.state;
      for (let at = 0; at < stepsCount; at += 1) isComplete = machine.compute(next, () => true);
      expect(machine.state).toBe(before);
      expect(machine.applyEntry(next)).toEqual(expected);
      expect(machine.state.hash).toBe(other.state.hash);
    }
    expect(stepsCount).toBeGreaterThan(5);
  });

  it("abandons a speculative execution when its state is reloaded", () => {
    const machine = machineWith(indexCreate("a"));
    const next = entry(2, command(indexCreate("b")));
    for (let at = 0; at < 3; at += 1) machine.compute(next, () => true);
    machine.restart(machineWith(indexCreate("b")).state);
    expect(machine.applyEntry(next).result?.ok).toBe(false);
  });

  it("discards a speculative result if a new leader overwrites the log entry", () => {
    const machine = machineWith(indexCreate("a"));
    machine.prepare(entry(2, command(indexCreate("lost"))));
    machine.applyEntry(entry(2, command(indexCreate("b")), 5));
    const { cluster } = machineWith(indexCreate("a"), indexCreate("b")).state;
    expect(machine.state.cluster).toEqual(cluster);
  });

  it("records a new leader without raising the cluster state version", () => {
    const machine = machineWith(indexCreate("a"));
    const data = envelope(encodeLeader(leader), { kind: "epoch", timeMs: 200 });
    expect(machine.applyEntry(entry(2, data))).toMatchObject({ isEpochStart: true, tag });
    expect(machine.state).toMatchObject({ leader, timeMs: 200, cluster: { version: 1 } });
  });

  it("applies an empty Raft entry by advancing only its log position", () => {
    const machine = machineWith(indexCreate("a"));
    const before = machine.state;
    machine.applyEntry(entry(2, new Uint8Array()));
    expect(machine.state).toEqual({ ...before, logIndex: 2 });
  });

  it("updates the member list and its hash for a membership entry", () => {
    const machine = machineWith(indexCreate("a"));
    const before = machine.state;
    const add = { memberId: 4, nodeId: "m4", address: "h4:1", promotes: true, replaces: 0 };
    const applied = machine.applyEntry(membershipEntry(2, "addLearner", 4, { add, origin: "o" }));
    expect(applied).toMatchObject({ isMembership: true, tag: undefined, delta: undefined });
    expect(machine.state).toMatchObject({ logIndex: 2, hash: before.hash });
    expect(machine.state.directory.membership.learners).toEqual([4]);
    expect(machine.state.directory.members.at(-1)).toEqual(add);
    expect(comparableHash(machine.state)).not.toBe(comparableHash(before));
    machine.applyEntry(membershipEntry(3, "remove", 4, { origin: "o" }));
    expect(machine.state.directory.removed).toEqual([4]);
    expect(comparableHash(machine.state)).not.toBe(comparableHash(before));
    const meta = metaOf(machine.state, "c");
    expect(decodeMeta(encodeMeta(meta), founders)).toEqual(meta);
  });

  it.each<[string, Entry]>([
    ["undecodable data", { ...entry(1, new Uint8Array([1])), kind: "membership" }],
    ["a new member that has no node ID", membershipEntry(1, "addLearner", 4, { origin: "o" })],
    ["metadata in a newer format", membershipEntry(1, "update", 1, { version: 3, origin: "o" })],
    ["a client name that is not a string", membershipEntry(1, "update", 1, { origin: 7 })],
    [
      "a member record with missing fields",
      membershipEntry(1, "update", 1, { set: { memberId: 1 }, origin: "o" }),
    ],
    ["metadata that is not JSON", membershipEntry(1, "update", 1, "{")],
    ["the removal of the last voter", membershipEntry(1, "remove", 1, { origin: "" })],
  ])("throws a fatal error if a membership change contains %s", (_, change) => {
    const machine = new Machine(emptyMachineState(founders.slice(0, 1)), hashText);
    const before = machine.state;
    let thrown: unknown;
    try {
      machine.applyEntry(change);
    } catch (error) {
      thrown = error;
    }
    expect(thrown instanceof FatalError && thrown.exit).toBe(79);
    expect(machine.state).toBe(before);
  });

  it("does not allow the ID of a removed member to be reused", () => {
    const machine = machineWith();
    machine.applyEntry(membershipEntry(1, "remove", 3, { origin: "o" }));
    const add = { memberId: 3, nodeId: "m3", address: "h3:1", promotes: true, replaces: 0 };
    const again = membershipEntry(2, "addLearner", 3, { add, origin: "o" });
    expect(() => machine.applyEntry(again)).toThrow("member 3 was removed before");
  });

  it("does not move its clock back for an entry with an old timestamp", () => {
    const machine = machineWith(indexCreate("a"));
    machine.applyEntry(entry(2, command(indexCreate("b"), 40)));
    expect(machine.state.timeMs).toBe(100);
  });

  it.each<[string, Uint8Array]>([
    ["an entry without a valid header", new Uint8Array([1, 2, 3])],
    [
      "an entry in a newer format",
      Uint8Array.from(command(indexCreate("b")), (b, at) => (at === 0 ? 9 : b)),
    ],
    [
      "an unknown kind of entry",
      Uint8Array.from(command(indexCreate("b")), (b, at) => (at === 1 ? 9 : b)),
    ],
    ["an unknown command", envelope('{"kind":"index.fly"}')],
    ["a truncated command", envelope('{"kind":"index.cre')],
    ["a leader announcement that has no fields", envelope("{}", { kind: "epoch" })],
    ["a leader announcement that is not a JSON object", envelope("7", { kind: "epoch" })],
    ["a truncated leader announcement", envelope("{", { kind: "epoch" })],
  ])("throws a fatal error instead of applying %s", (_, data) => {
    const machine = machineWith(indexCreate("a"));
    const before = machine.state;
    let thrown: unknown;
    try {
      machine.applyEntry(entry(2, data));
    } catch (error) {
      thrown = error;
    }
    expect(thrown instanceof FatalError && thrown.exit).toBe(79);
    expect(machine.state).toBe(before);
  });

  it("throws if entries are applied out of order", () => {
    const machine = machineWith(indexCreate("a"));
    expect(() => machine.applyEntry(entry(1, command(indexCreate("b"))))).toThrow("in order");
    expect(() => machine.applyEntry(entry(3, command(indexCreate("b"))))).toThrow("in order");
    expect(() => machine.applyEntry(entry(2, command(indexCreate("b")), 3))).toThrow("terms");
    expect(() => {
      machine.replace(emptyMachineState(founders));
    }).toThrow("a snapshot is newer");
  });
});

describe("loading the cluster state from disk", () => {
  const meta = metaOf({ ...emptyMachineState(founders), leader }, "c");

  it("returns the saved metadata unchanged", () => {
    expect(decodeMeta(encodeMeta(meta), founders)).toEqual(meta);
  });

  it("rejects metadata with a missing or wrongly typed field", () => {
    const whole = JSON.parse(encodeMeta(meta)) as Record<string, unknown>;
    for (const field of Object.keys(whole)) {
      for (const wrong of [undefined, null, "", {}, -0.5, "7"]) {
        if (typeof whole[field] === "string" && typeof wrong === "string") continue;
        if (field === "directory" && wrong === undefined) continue;
        const text = JSON.stringify({ ...whole, [field]: wrong });
        expect(decodeMeta(text, founders)).toBeUndefined();
      }
    }
    for (const text of ["", "{", "null", "7", "[]"]) {
      expect(decodeMeta(text, founders)).toBeUndefined();
    }
  });

  it("falls back to the initial member list if old metadata has none", () => {
    const { directory, ...old } = JSON.parse(encodeMeta(meta)) as Record<string, unknown>;
    expect(directory).toBeDefined();
    expect(decodeMeta(JSON.stringify(old), founders)).toEqual(meta);
    const others = founders.slice(1);
    expect(decodeMeta(JSON.stringify(old), others)).toBeUndefined();
  });

  it("succeeds only if the key-value pairs match the stored hash", async () => {
    const { state } = machineWith(indexCreate("a"), nodeRegister("n"));
    const own = metaOf(state, "c");
    const items = [...itemsOf(state.cluster)];
    const at = { logIndex: 2, term: 4 };
    const pause = (): Promise<void> => Promise.resolve();
    expect(buildMachineState(at, own, await collectState({ pages: () => [items] }, pause))).toEqual(
      state,
    );
    const fewer = buildMachineState(
      at,
      own,
      await collectState({ pages: () => [items.slice(1)] }, pause),
    );
    expect(fewer).toContain("the items hash to");
  });

  it("rejects a malformed key-value pair", () => {
    expect(decodeItemLine(encodeItemLine(["k\n", "v\u2028"]).trimEnd())).toEqual([
      "k\n",
      "v\u2028",
    ]);
    for (const line of ["", "[]", '["a"]', '["a",1]', '["a","b","c"]', "{}", '["a","b"']) {
      expect(decodeItemLine(line)).toBeUndefined();
    }
  });
});

describe("a snapshot", () => {
  const reader = { founders, pause: () => Promise.resolve() };

  async function written(): Promise<{ disk: MemoryDisk; machine: Machine; store: SnapshotStore }> {
    const machine = machineWith(
      nodeRegister("n1"),
      ...Array.from({ length: 30 }, (_, n) =>
        indexCreate(`größe-${String(n)}`.replace(/[öß]/g, "o")),
      ),
    );
    const disk = new MemoryDisk();
    const store = new SnapshotStore({ disk, directory: "/s", clusterUuid: "c" });
    const { logIndex, term, cluster } = machine.state;
    const meta = metaOf(machine.state, "c");
    await writeSnapshot(store, { logIndex, term, meta }, cluster);
    return { disk, machine, store };
  }

  it("is restored as the same state", async () => {
    const { machine, store } = await written();
    const restored = await readSnapshot(store, machine.state, reader);
    expect(restored.state.hash).toBe(machine.state.hash);
    expect(restored.state.cluster.version).toBe(31);
    expect([...itemsOf(restored.state.cluster)].sort()).toEqual(
      [...itemsOf(machine.state.cluster)].sort(),
    );
  });

  it("is rejected if damaged or truncated at any offset", async () => {
    const { disk, machine, store } = await written();
    const path = `/s/${snapshotId(machine.state)}.snap`;
    const whole = disk.bytesOf(path).slice();
    for (let at = 0; at < whole.length; at += 97) {
      disk.damage(path, () => Uint8Array.from(whole, (b, i) => (i === at ? b ^ 0x10 : b)));
      await expect(readSnapshot(store, machine.state, reader)).rejects.toThrow();
      disk.damage(path, () => whole.slice(0, at));
      await expect(readSnapshot(store, machine.state, reader)).rejects.toThrow();
    }
    disk.damage(path, () => whole);
    expect((await readSnapshot(store, machine.state, reader)).state.hash).toBe(machine.state.hash);
  });

  it("is rejected without leaking a file handle if its metadata is unreadable", async () => {
    const disk = new MemoryDisk();
    const store = new SnapshotStore({ disk, directory: "/s", clusterUuid: "c" });
    const id = { logIndex: 5, term: 1 };
    const writer = await store.create({ ...id, meta: Buffer.from("{}") });
    await writer.write(Buffer.from("x"));
    await writer.finish();
    await expect(readSnapshot(store, id, reader)).rejects.toThrow("this release cannot read");
    expect(disk.openFileCount).toBe(0);
  });

  it("is discarded after a download if it is truncated or has an unexpected log position", async () => {
    const { disk, machine } = await written();
    const bytes = disk.bytesOf(`/s/${snapshotId(machine.state)}.snap`);
    const other = new SnapshotStore({ disk: new MemoryDisk(), directory: "/s", clusterUuid: "c" });
    // oxlint-disable-next-line typescript/require-await -- pieces arrive one by one
    async function* pieces(of: Uint8Array): AsyncGenerator<Uint8Array> {
      for (let at = 0; at < of.length; at += 1000) yield of.subarray(at, at + 1000);
    }
    await expect(
      receiveSnapshot(other, machine.state, {
        ...reader,
        pieces: pieces(bytes.subarray(0, 900)),
      }),
    ).rejects.toThrow();
    const wrong = { logIndex: machine.state.logIndex + 1, term: machine.state.term };
    await expect(
      receiveSnapshot(other, wrong, { ...reader, pieces: pieces(bytes) }),
    ).rejects.toThrow();
    expect(other.list()).toEqual([]);
    const state = await receiveSnapshot(other, machine.state, { ...reader, pieces: pieces(bytes) });
    expect(state.hash).toBe(machine.state.hash);
  });
});
