/** Generates Raft messages of every kind that members exchange, for tests of their encoding. */
import fc from "fast-check";

import type { Entry, Membership, Message } from "../../../../src/raft/types.js";

const id = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER });
/** A term, log index or request ID: either small or of any safe size. */
const counter = fc.oneof(fc.nat(9), fc.maxSafeNat());
const envelope = { from: id, to: id, term: counter };
const bytes = fc.uint8Array({ maxLength: 30 });
const ids = fc.array(id, { maxLength: 5 });
const membership: fc.Arbitrary<Membership> = fc.record({
  voters: ids,
  votersOutgoing: ids,
  learners: ids,
  learnersNext: ids,
  autoLeave: fc.boolean(),
});
/** Log entries without a log index. */
const payloads = fc.array(
  fc.record({
    term: counter,
    kind: fc.constantFrom("normal" as const, "membership" as const),
    data: bytes,
  }),
  { maxLength: 4 },
);

const voteResponseKind = fc.constantFrom("voteResponse" as const, "preVoteResponse" as const);

const kinds: readonly fc.Arbitrary<Message>[] = [
  fc
    .record({
      ...envelope,
      prevLogIndex: fc.nat(1_000_000),
      prevLogTerm: counter,
      commit: counter,
      payloads,
    })
    .map(({ payloads: list, ...rest }): Message => {
      const entries = list.map((payload, i): Entry => ({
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
    commit: id,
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

export const anyMessage: fc.Arbitrary<Message> = fc.oneof(...kinds);

/** Converts the data of entries to arrays, so that a Buffer equals a Uint8Array. */
export function comparable(messages: readonly Message[]): unknown {
  return messages.map((message) => {
    if (message.kind !== "append") return message;
    const entries = message.entries.map((entry) => ({ ...entry, data: [...entry.data] }));
    return { ...message, entries };
  });
}
