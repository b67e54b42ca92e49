/** Messages between members through the real wire form: equal, or refused by the field's name. */
import fc from "fast-check";
import { describe, expect, it } from "vitest";

import { MasterError } from "../../../../src/base/errors.js";
import type { Message } from "../../../../src/raft/types.js";
import { decodeForward, decodeMessages } from "../../../../src/net/peers/message-codec.js";
import { frameMessagesMax, membersCountMax } from "../../../../src/net/peers/limits.js";
import type { ForwardProposalRequest__Output } from "../../../../src/generated/quidditch/raft/ForwardProposalRequest.js";
import type { RaftMessage } from "../../../../src/generated/quidditch/raft/RaftMessage.js";
import { wire } from "../../../../src/net/protocol/load.js";
import { throughWire } from "../../../support/cluster/through-wire.js";
import { anyMessage, comparable } from "../../../support/net/peers/messages.js";

/** Wire messages as they come from a socket. */
function receive(messages: readonly RaftMessage[]): Message[] {
  const { Stream } = wire.PeerService.service;
  const sent = Stream.requestSerialize({ messages: [...messages] });
  return decodeMessages(Stream.requestDeserialize(sent).messages);
}

function refusedField(run: () => unknown): unknown {
  try {
    run();
  } catch (thrown) {
    if (!(thrown instanceof MasterError)) throw thrown;
    expect(thrown.code).toBe("invalid_argument");
    return thrown.details["field"];
  }
  return undefined;
}

describe("peer messages", () => {
  it("of every kind survive a round trip", () => {
    fc.assert(
      fc.property(fc.array(anyMessage, { maxLength: 20 }), (messages) => {
        expect(comparable(throughWire(messages))).toEqual(comparable(messages));
      }),
      { seed: 1, numRuns: 300 },
    );
  });

  it("that reject a vote are decoded without a commit position if it is absent or 0", () => {
    const refusal: Message = { from: 1, to: 2, term: 3, kind: "voteResponse", reject: true };
    expect(throughWire([refusal])).toEqual([refusal]);
    const nothing: Message = { ...refusal, commit: 0, commitTerm: 0 };
    expect(throughWire([nothing])).toEqual([refusal]);
  });

  const good: RaftMessage = { kind: "KIND_HEARTBEAT", from: 1, to: 2, term: 3 };
  const entry = { log_index: 8, term: 1, kind: 0, data: Buffer.alloc(1) };
  const append: RaftMessage = { ...good, kind: "KIND_APPEND", log_index: 7, log_term: 1 };
  const many = Array.from({ length: membersCountMax + 1 }, (_, n) => n + 1);
  it.each<[string, RaftMessage, string | undefined]>([
    ["as it should be", good, undefined],
    ["from nobody", { ...good, from: 0 }, "from"],
    ["to nobody", { ...good, to: 0 }, "to"],
    ["an id beyond safe integers", { ...good, from: 2 ** 60 }, "from"],
    ["a term beyond safe integers", { ...good, term: 2 ** 53 }, "term"],
    ["a commit beyond safe integers", { ...good, commit: 2 ** 60 }, "commit"],
    ["a context beyond safe integers", { ...good, context: 2 ** 60 }, "context"],
    ["no kind", { ...good, kind: "KIND_UNSPECIFIED" }, "kind"],
    ["a kind of the future", { ...good, kind: 99 as 0 }, "kind"],
    ["proposals, which go another way", { ...good, kind: "KIND_PROPOSE" }, "kind"],
    ["a snapshot without its description", { ...good, kind: "KIND_SNAPSHOT" }, "snapshot"],
    [
      "a snapshot of too many members",
      { ...good, kind: "KIND_SNAPSHOT", snapshot: { log_index: 1, term: 1, voters: many } },
      "voters",
    ],
    [
      "a snapshot with member 0",
      { ...good, kind: "KIND_SNAPSHOT", snapshot: { log_index: 1, term: 1, learners: [0] } },
      "learners",
    ],
    ["entries in order", { ...append, entries: [entry, { ...entry, log_index: 9 }] }, undefined],
    [
      "entries with a gap",
      { ...append, entries: [{ ...entry, log_index: 9 }] },
      "entries.log_index",
    ],
    ["entries twice", { ...append, entries: [entry, entry] }, "entries.log_index"],
    [
      "an entry of an unknown kind",
      { ...append, entries: [{ ...entry, kind: 2 }] },
      "entries.kind",
    ],
    ["an entry's term", { ...append, entries: [{ ...entry, term: 2 ** 60 }] }, "entries.term"],
  ])("are accepted, or rejected with the name of the invalid field: %s", (_, message, field) => {
    expect(refusedField(() => receive([message]))).toBe(field);
  });

  it("are rejected as a whole frame if one is invalid or there are too many", () => {
    expect(refusedField(() => receive([good, { ...good, to: 0 }]))).toBe("to");
    const full = Array.from({ length: frameMessagesMax }, () => good);
    expect(receive(full)).toHaveLength(frameMessagesMax);
    expect(refusedField(() => receive([...full, good]))).toBe("messages");
  });
});

describe("forwarded proposals", () => {
  const request: ForwardProposalRequest__Output = {
    cluster_uuid: "c",
    from: 1,
    epoch: 2,
    command: Buffer.from("x"),
    tag_member: 3,
    tag_boot: 4,
    tag_sequence: 5,
    origin: "o",
  };

  it("keep their sender, epoch and tag when they are decoded", () => {
    expect(decodeForward(request)).toMatchObject({
      from: 1,
      epoch: 2,
      tag: { member: 3, boot: 4, sequence: 5 },
    });
  });

  it.each(["from", "epoch", "tag_member", "tag_boot", "tag_sequence"] as const)(
    "are rejected if %s is negative or not a safe integer",
    (field) => {
      expect(refusedField(() => decodeForward({ ...request, [field]: 2 ** 60 }))).toBe(field);
      expect(refusedField(() => decodeForward({ ...request, [field]: -1 }))).toBe(field);
    },
  );
});
