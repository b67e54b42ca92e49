/** Any bytes on disk, in a snapshot or in a log entry are either parsed or rejected. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { FatalError, MasterError } from "../../../src/common/base/errors.js";
import {
  readSnapshot,
  receiveSnapshot,
  writeSnapshot,
} from "../../../src/master/cluster/raft-backend/persistence/snapshots.js";
import { encodeNote } from "../../../src/master/cluster/machine/member-directory.js";
import { encodeEnvelope } from "../../../src/master/cluster/machine/log-entry.js";
import {
  encodeLeader,
  Machine,
  noEpochLeader,
} from "../../../src/master/cluster/machine/machine.js";
import {
  emptyMachineState,
  hashText,
  metaOf,
} from "../../../src/master/cluster/machine/machine-codec.js";
import { decodeBatch, encodeBatch } from "../../../src/master/kubernetes/log/log-ring.js";
import { pagesOf, textsOf } from "../../../src/master/kubernetes/log/snapshots.js";
import { encodeMembershipChange } from "../../../src/master/raft/membership.js";
import { encodeCommand } from "../../../src/master/state/commands.js";
import { hashState } from "../../../src/master/state/encoding/hash.js";
import {
  UntrustedStoreError,
  ItemReading,
  sealedApplied,
  sealedItem,
} from "../../../src/master/storage/sealed-items.js";
import { readSmallFile, writeSmallFile } from "../../../src/master/storage/small-file.js";
import { SnapshotStore, snapshotId } from "../../../src/master/storage/snapshot/snapshot-store.js";
import { openLog } from "../../../src/master/storage/wal/recovery.js";
import { corrupted, corruptedJson, jsonText, fuzzDecoder } from "../../support/fuzz.js";
import { commandArbitraries } from "../../support/state/command-arbitrary.js";
import { indexCreate, nodeRegister } from "../../support/state/commands.js";
import { StateFixture } from "../../support/state/state-fixture.js";
import { MemoryDisk } from "../../support/storage/memory-disk.js";
import { memoryKeyValue } from "../../support/storage/memory-key-value.js";
import * as wal from "../../support/storage/wal-fixtures.js";
import { segmentPaths } from "../../support/storage/wal-histories.js";

const founders = [{ memberId: 1, nodeId: "m1", address: "10.0.0.1:9300" }];
const clusterUuid = "c";
const pause = (): Promise<void> => Promise.resolve();

/** True for unusable data. A member reports it and exits, or copies it from another member. */
const isRefused = (thrown: unknown): boolean =>
  thrown instanceof FatalError || (thrown instanceof MasterError && thrown.code === "corrupt");

function someCluster(): StateFixture["state"] {
  const cluster = StateFixture.withNodes(2);
  cluster.ok(indexCreate("logs"));
  return cluster.state;
}

describe("snapshot decoders", () => {
  const cluster = someCluster();
  const state = { ...emptyMachineState(founders), cluster, hash: hashState(cluster, hashText) };
  const id = { logIndex: 7, term: 2 };
  const storeOn = (disk: MemoryDisk): SnapshotStore =>
    new SnapshotStore({ disk, directory: "/snapshots", clusterUuid });

  it("read or cleanly reject a fuzzed Raft snapshot from another master", async () => {
    const disk = new MemoryDisk();
    await writeSnapshot(storeOn(disk), { ...id, meta: metaOf(state, clusterUuid) }, cluster);
    const whole = disk.bytesOf(`/snapshots/${snapshotId(id)}.snap`);
    await fuzzDecoder({
      inputs: fc.tuple(corrupted(fc.constant(whole)), fc.nat(whole.length)),
      read: ([bytes, cut]) => {
        const pieces = (async function* (): AsyncGenerator<Uint8Array> {
          yield await Promise.resolve(bytes.subarray(0, cut));
          yield bytes.subarray(cut);
        })();
        return receiveSnapshot(storeOn(new MemoryDisk()), id, { founders, pause, pieces });
      },
      isExpectedError: isRefused,
    });
  });

  it("read or cleanly reject a snapshot with fuzzed content and valid checksums", async () => {
    const lines = [...(await linesOf(cluster))];
    const meta = metaOf(state, clusterUuid);
    const { directory, ...rest } = meta;
    const { membership, ...names } = directory;
    const described = { ...rest, membership, directory: names };
    await fuzzDecoder({
      inputs: fc.record({
        description: corruptedJson(fc.constant(described)),
        items: corruptedJson(fc.constant(lines)),
      }),
      read: async ({ description, items }) => {
        const store = storeOn(new MemoryDisk());
        const text = jsonText(description);
        const writer = await store.create({ ...id, meta: Buffer.from(text) });
        const body = (Array.isArray(items) ? items : [items]) as unknown[];
        const bytes = body.map((line) => `${jsonText(line)}\n`).join("");
        if (bytes !== "") await writer.write(Buffer.from(bytes));
        await writer.finish();
        return readSnapshot(store, id, { founders, pause });
      },
      isExpectedError: isRefused,
    });
  });

  it("read or cleanly reject a fuzzed cluster state snapshot stored in custom resources", async () => {
    const texts: string[] = [];
    for await (const text of textsOf(cluster, pause)) texts.push(text);
    await fuzzDecoder({
      inputs: corrupted(fc.constantFrom(...texts.map((text) => Buffer.from(text)))),
      read: (bytes) => [...pagesOf(bytes.toString("latin1"))],
      isExpectedError: isRefused,
    });
  });
});

async function linesOf(cluster: StateFixture["state"]): Promise<unknown[]> {
  const lines: unknown[] = [];
  for await (const text of textsOf(cluster, pause)) {
    for (const page of pagesOf(text)) lines.push(...page);
  }
  return lines;
}

describe("file decoders", () => {
  it("read or cleanly reject fuzzed segments of the Raft log", async () => {
    const written = wal.diskWithLog();
    const paths = segmentPaths(written);
    const { directory, identity, smallSegmentBytes: segmentBytes } = wal;
    const sizes = paths.map((path) => written.bytesOf(path).length);
    await fuzzDecoder({
      inputs: fc.nat(paths.length - 1).chain((at) =>
        fc.record({
          path: fc.constant(paths[at] ?? ""),
          bytes: corrupted(fc.constant(written.bytesOf(paths[at] ?? ""))),
          keepsLength: fc.boolean(),
          length: fc.constant(sizes[at] ?? 0),
        }),
      ),
      read: ({ path, bytes, keepsLength, length }) => {
        const disk = wal.diskWithLog();
        const padded = Buffer.concat([bytes, Buffer.alloc(length)]).subarray(0, length);
        disk.damage(path, () => (keepsLength ? padded : bytes));
        openLog({ disk, directory, identity, segmentBytes, witnesses: [], snapshot: undefined });
      },
      isExpectedError: isRefused,
    });
  });

  it("read or cleanly reject fuzzed contents of the file that stores a master's Raft member ID", async () => {
    const disk = new MemoryDisk();
    const kind = { name: "identity", version: 1, remedy: "restore it" };
    writeSmallFile(disk, "/identity", kind, { memberId: 7, nodeId: "m1" });
    await fuzzDecoder({
      inputs: corrupted(fc.constant(disk.bytesOf("/identity"))),
      read: (bytes) => {
        disk.damage("/identity", () => bytes);
        return readSmallFile(disk, "/identity", kind);
      },
      isExpectedError: isRefused,
    });
  });

  it("read or cleanly reject fuzzed records of the on-disk cluster state", async () => {
    const applied = { logIndex: 3, term: 1, hash: "h", meta: "{}" };
    const pairs = [
      ["applied", sealedApplied(applied, 2)],
      ...[["a", "1"] as const, ["b", "2"] as const].map(sealedItem),
    ] as const;
    await fuzzDecoder({
      inputs: corruptedJson(fc.constant(pairs)).map((given) => jsonText(given)),
      read: async (text) => {
        const given: unknown = text === "" ? [] : JSON.parse(text);
        // The store below gives pairs of texts, whatever happened to them.
        const all = (Array.isArray(given) ? given : []).filter(Array.isArray) as unknown[][];
        const puts = all.map(([key, value]) => [String(key), String(value)] as const);
        const store = await memoryKeyValue(new MemoryDisk())("/state", "create");
        await store.write({ puts: new Map(puts), deletes: [] }, { sync: true });
        const reading = new ItemReading(store, { isHashed: false });
        for await (const page of reading.pages()) expect(page).toBeDefined();
      },
      isExpectedError: (thrown) => thrown instanceof UntrustedStoreError,
    });
  });
});

describe("the state machine", () => {
  const tag = { member: 1, boot: 1, sequence: 1 };
  const head = { epoch: 1, timeMs: 5, tag, uuid: "u".repeat(22), origin: "someone" };
  const command = encodeEnvelope({
    ...head,
    kind: "command",
    payload: Buffer.from(encodeCommand(nodeRegister("n3"))),
  });
  const leader = { ...noEpochLeader, epoch: 1, memberId: 1, nodeId: "m1" };
  const epoch = encodeEnvelope({ ...head, kind: "epoch", payload: encodeLeader(leader) });
  const added = {
    memberId: 2,
    nodeId: "m2",
    address: "10.0.0.2:9300",
    promotes: true,
    replaces: 0,
  };
  const context = encodeNote({ what: "add", origin: "someone", add: added });
  const steps = [{ kind: "addLearner", member: 2 }] as const;
  const membership = encodeMembershipChange({ transition: "auto", steps, context });

  it.each([
    ["a command", "normal", command],
    ["a leader change", "normal", epoch],
    ["a membership change", "membership", membership],
  ] as const)("applies or cleanly rejects a fuzzed log entry for %s", async (_, kind, sample) => {
    await fuzzDecoder({
      inputs: corrupted(fc.constant(sample)),
      read: (data) => {
        const machine = new Machine(emptyMachineState(founders), hashText);
        machine.applyEntry({ logIndex: 1, term: 1, kind, data });
      },
      isExpectedError: (thrown) => thrown instanceof FatalError,
      runsCount: 1000,
    });
  });

  it("applies or cleanly rejects commands of every kind with fuzzed JSON", async () => {
    const cluster = someCluster();
    const all = fc.oneof(...(Object.values(commandArbitraries) as fc.Arbitrary<object>[]));
    const near = fc.constantFrom(nodeRegister("n1"), indexCreate("logs"), indexCreate("more"));
    const state = { ...emptyMachineState(founders), cluster, hash: hashState(cluster, hashText) };
    await fuzzDecoder({
      inputs: corruptedJson(fc.oneof(all, near)),
      read: (given) => {
        const payload = Buffer.from(jsonText(given));
        const data = encodeEnvelope({ ...head, kind: "command", payload });
        new Machine(state, hashText).applyEntry({ logIndex: 1, term: 1, kind: "normal", data });
      },
      isExpectedError: (thrown) => thrown instanceof FatalError,
      runsCount: 1500,
    });
  });

  it("decodes or cleanly rejects fuzzed batches of log entries stored in custom resources", async () => {
    const batch = Buffer.from(encodeBatch([command, epoch]));
    await fuzzDecoder({
      inputs: corrupted(fc.constant(batch)),
      read: (bytes) => {
        if (decodeBatch(bytes.toString("latin1")) === undefined)
          throw new UntrustedStoreError("no batch");
      },
      isExpectedError: (thrown) => thrown instanceof UntrustedStoreError,
    });
  });
});
