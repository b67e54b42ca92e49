/** Random messages between members, of every kind that crosses the wire. */
import fc from "fast-check";

import type { Entry, Membership, Message } from "../../../../src/raft/types.js";

const id = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER });
const at = fc.oneof(fc.nat(9), fc.maxSafeNat());
const base = { from: id, to: id, term: at };
const bytes = fc.uint8Array({ maxLength: 30 });
const ids = fc.array(id, { maxLength: 5 });
const membership: fc.Arbitrary<Membership> = fc.record({
  voters: ids,
  votersOutgoing: ids,
  learners: ids,
  learnersNext: ids,
  autoLeave: fc.boolean(),
});
const payloads = fc.array(
  fc.record({
    term: at,
    kind: fc.constantFrom("normal" as const, "membership" as const),
    data: bytes,
  }),
  { maxLength: 4 },
);

const kinds: readonly fc.Arbitrary<Message>[] = [
  fc
    .record({ ...base, prevLogIndex: fc.nat(1_000_000), prevLogTerm: at, commit: at, payloads })
    .map(({ payloads: list, ...rest }): Message => {
      const entries = list.map((one, i): Entry => ({
        ...one,
        logIndex: rest.prevLogIndex + 1 + i,
      }));
      return { ...rest, kind: "append", entries };
    }),
  fc.record({
    ...base,
    kind: fc.constant("appendResponse" as const),
    logIndex: at,
    reject: fc.boolean(),
    hintLogIndex: at,
    hintTerm: at,
  }),
  fc.record({
    ...base,
    kind: fc.constantFrom("vote" as const, "preVote" as const),
    lastLogIndex: at,
    lastLogTerm: at,
    transfer: fc.boolean(),
  }),
  fc.record({
    ...base,
    kind: fc.constantFrom("voteResponse" as const, "preVoteResponse" as const),
    reject: fc.constant(false),
  }),
  fc.record({
    ...base,
    kind: fc.constantFrom("voteResponse" as const, "preVoteResponse" as const),
    reject: fc.constant(true),
    commit: id,
    commitTerm: at,
  }),
  fc.record({ ...base, kind: fc.constant("heartbeat" as const), commit: at, readRound: at }),
  fc.record({ ...base, kind: fc.constant("heartbeatResponse" as const), readRound: at }),
  fc.record({
    ...base,
    kind: fc.constant("snapshot" as const),
    snapshot: fc.record({ logIndex: at, term: at, membership }),
  }),
  fc.record({ ...base, kind: fc.constant("readIndex" as const), requestId: at }),
  fc.record({
    ...base,
    kind: fc.constant("readIndexResponse" as const),
    requestId: at,
    logIndex: at,
  }),
  fc.record({ ...base, kind: fc.constantFrom("timeoutNow" as const, "transferLeader" as const) }),
];

export const anyMessage: fc.Arbitrary<Message> = fc.oneof(...kinds);

/** Converts payloads to plain numbers, so that the type of byte array does not matter. */
export function comparable(messages: readonly Message[]): unknown {
  return messages.map((message) => {
    if (message.kind !== "append") return message;
    const entries = message.entries.map((entry) => ({ ...entry, data: [...entry.data] }));
    return { ...message, entries };
  });
}
