/** Compares the coding of log entries with that of the Protobuf library. */
import { expect, it } from "vitest";

import type { ProtoGrpcType } from "../../../../src/common/generated/replication.js";
import { loadProtos } from "../../../../src/common/net/protocol/load.js";
import { listsIn } from "../../../../src/node/library/replication/entry-reader.js";
import {
  decodeEntry,
  encodeEntry,
  type LogEntry,
} from "../../../../src/node/library/replication/messages.js";
import { type Dice, diceOf } from "../../../support/node/dice.js";

const { LogEntry: library } = (loadProtos(["replication.proto"]) as ProtoGrpcType).quidditch
  .replication;

function entryOf({ pick, some, below }: Dice): LogEntry {
  const number = (): number => pick([0, 1, 127, 128, 16_384, 2 ** 32, 2 ** 49 - 1, below(1e6)]);
  const text = (): string => pick(["", "created", "creates", "é", "\ufeff😀", "x".repeat(200)]);
  const numbers = (): { sequence: number; term: number; version: number } => ({
    sequence: number(),
    term: number(),
    version: number(),
  });
  return {
    start: { position: number(), sequence: number(), bytes: pick([number(), 2 ** 53 - 1]) },
    run_id: text(),
    term: number(),
    request_id: text(),
    time_ms: number(),
    outcomes: some(0, 3, () => ({
      result: text(),
      ...numbers(),
      error_type: text(),
      reason: text(),
    })),
    documents: some(0, 3, () => ({
      id: text(),
      ...numbers(),
      body: Buffer.alloc(pick([0, 1, 130]), 7),
    })),
  };
}

function resultOf(decode: () => unknown): unknown {
  try {
    return decode();
  } catch {
    return "invalid";
  }
}

it("the library and the node read the entries of each other", () => {
  const dice = diceOf(1);
  for (let round = 0; round < 300; round++) {
    const entry = entryOf(dice);
    const [own, other] = [encodeEntry(entry).bytes, library.serialize(entry)];
    expect([library.deserialize(own), decodeEntry(own).entry, decodeEntry(other).entry]).toEqual([
      entry,
      entry,
      entry,
    ]);
    expect(listsIn(own)?.documents).toEqual(entry.documents);
  }
});

it("changed or incomplete bytes have the result that the library gives", () => {
  const dice = diceOf(2);
  for (let round = 0; round < 3000; round++) {
    const whole = encodeEntry(entryOf(dice)).bytes;
    const bytes = whole.subarray(0, dice.below(3) === 0 ? dice.below(whole.length) : undefined);
    bytes[dice.below(bytes.length + 1)] = dice.below(128);
    const expected = resultOf(() => library.deserialize(bytes));
    const isUsable = expected !== "invalid" && (expected as { start: unknown }).start !== null;
    expect(resultOf(() => decodeEntry(bytes).entry)).toEqual(isUsable ? expected : "invalid");
  }
});
