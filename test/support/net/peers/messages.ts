/** Generates Raft messages of every kind that members exchange, for tests of their encoding. */
import * as fc from "fast-check";

import type { Entry, Membership, Message } from "../../../../src/master/raft/types.js";

const positiveId = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER });
/** A term, log index or request ID: either from 0 to 9, or any non-negative safe integer. */
const counter = fc.oneof(fc.nat(9), fc.maxSafeNat());
const envelope = { from: positiveId, to: positiveId, term: counter };
const bytes = fc.uint8Array({ maxLength: 30 });
const memberIds = fc.array(positiveId, { maxLength: 5 });
const membership: fc.Arbitrary<Membership> = fc.record({
  voters: memberIds,
  votersOutgoing: memberIds,
  learners: memberIds,
  learnersNext: memberIds,
  autoLeave: fc.boolean(),
});
/** Log entries without their `logIndex`. */
const entryPayloads = fc.array(
  fc.record({
    term: counter,
    kind: fc.constantFrom("normal" as const, "membership" as const),
    data: bytes,
  }),
  { maxLength: 4 },
);

const voteResponseKind = fc.constantFrom("voteResponse" as const, "preVoteResponse" as const);

const generators: readonly fc.Arbitrary<Message>[] = [
  fc
    .record({
      ...envelope,
      prevLogIndex: fc.nat(1_000_000),
      prevLogTerm: counter,
      commit: counter,
      payloads: entryPayloads,
    })
    .map(({ payloads, ...rest }): Message => {
      const entries = payloads.map((payload, i): Entry => ({
        ...payload,
        logIndex: rest.prevLogIndex + 1 + i,
      }));
      return { ...rest, kind: "append", entries };
    }),
  fc.record({
    ...envelope,
    kind: fc.constant("appendResponse" as const),
    logIndex: counter,
    reject: fc.boolean(),
    hintLogIndex: counter,
    hintTerm: counter,
  }),
  fc.record({
    ...envelope,
    kind: fc.constantFrom("vote" as const, "preVote" as const),
    lastLogIndex: counter,
    lastLogTerm: counter,
    transfer: fc.boolean(),
  }),
  fc.record({ ...envelope, kind: voteResponseKind, reject: fc.constant(false) }),
  fc.record({
    ...envelope,
    kind: voteResponseKind,
    reject: fc.constant(true),
    // A rejection can carry the voter's commit index. It is not 0, which is decoded as absent.
    commit: positiveId,
    commitTerm: counter,
  }),
  fc.record({
    ...envelope,
    kind: fc.constant("heartbeat" as const),
    commit: counter,
    readRound: counter,
  }),
  fc.record({ ...envelope, kind: fc.constant("heartbeatResponse" as const), readRound: counter }),
  fc.record({
    ...envelope,
    kind: fc.constant("snapshot" as const),
    snapshot: fc.record({ logIndex: counter, term: counter, membership }),
  }),
  fc.record({ ...envelope, kind: fc.constant("readIndex" as const), requestId: counter }),
  fc.record({
    ...envelope,
    kind: fc.constant("readIndexResponse" as const),
    requestId: counter,
    logIndex: counter,
  }),
  fc.record({
    ...envelope,
    kind: fc.constantFrom("timeoutNow" as const, "transferLeader" as const),
  }),
];

export const anyMessage: fc.Arbitrary<Message> = fc.oneof(...generators);

/** Converts the data of log entries to plain arrays, so that a Buffer can equal a Uint8Array. */
export function comparable(messages: readonly Message[]): unknown {
  return messages.map((message) => {
    if (message.kind !== "append") return message;
    const entries = message.entries.map((entry) => ({ ...entry, data: [...entry.data] }));
    return { ...message, entries };
  });
}
