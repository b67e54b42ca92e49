/** Messages between members through the real wire form: equal, or refused by the field's name. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { MasterError } from "../../../../src/common/base/errors.js";
import type { Message } from "../../../../src/master/raft/types.js";
import { decodeForward, decodeMessages } from "../../../../src/master/peers/message-codec.js";
import { frameMessagesMax, membersCountMax } from "../../../../src/master/peers/limits.js";
import type { ForwardProposalRequest__Output } from "../../../../src/common/generated/quidditch/raft/ForwardProposalRequest.js";
import type { RaftMessage } from "../../../../src/common/generated/quidditch/raft/RaftMessage.js";
import { wire } from "../../../../src/common/net/protocol/load.js";
import { messagesThroughWire } from "../../../support/cluster/through-wire.js";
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

describe("the codec of Raft messages", () => {
  it("round-trips every kind of message", async () => {
    await fc.assert(
      fc.property(fc.array(anyMessage, { maxLength: 20 }), (messages) => {
        expect(comparable(messagesThroughWire(messages))).toEqual(comparable(messages));
      }),
      { seed: 1, numRuns: 300 },
    );
  });

  it("omits the commit index of a vote rejection if the index is absent or 0", () => {
    const refusal: Message = { from: 1, to: 2, term: 3, kind: "voteResponse", reject: true };
    expect(messagesThroughWire([refusal])).toEqual([refusal]);
    const nothing: Message = { ...refusal, commit: 0, commitTerm: 0 };
    expect(messagesThroughWire([nothing])).toEqual([refusal]);
  });

  const good: RaftMessage = { kind: "KIND_HEARTBEAT", from: 1, to: 2, term: 3 };
  const entry = { log_index: 8, term: 1, kind: 0, data: Buffer.alloc(1) };
  const append: RaftMessage = { ...good, kind: "KIND_APPEND", log_index: 7, log_term: 1 };
  const many = Array.from({ length: membersCountMax + 1 }, (_, n) => n + 1);
  it.each<[string, RaftMessage, string | undefined]>([
    ["accepts a valid heartbeat", good, undefined],
    ["rejects the sender ID 0", { ...good, from: 0 }, "from"],
    ["rejects the receiver ID 0", { ...good, to: 0 }, "to"],
    ["rejects a sender ID that is not a safe integer", { ...good, from: 2 ** 60 }, "from"],
    ["rejects a term that is not a safe integer", { ...good, term: 2 ** 53 }, "term"],
    ["rejects a commit index that is not a safe integer", { ...good, commit: 2 ** 60 }, "commit"],
    ["rejects an unsafe integer in the `context` field", { ...good, context: 2 ** 60 }, "context"],
    ["rejects a message without a kind", { ...good, kind: "KIND_UNSPECIFIED" }, "kind"],
    ["rejects an unknown message kind", { ...good, kind: 99 as 0 }, "kind"],
    ["rejects the message kind KIND_PROPOSE", { ...good, kind: "KIND_PROPOSE" }, "kind"],
    ["rejects a snapshot without metadata", { ...good, kind: "KIND_SNAPSHOT" }, "snapshot"],
    [
      "rejects a snapshot with too many voters",
      { ...good, kind: "KIND_SNAPSHOT", snapshot: { log_index: 1, term: 1, voters: many } },
      "voters",
    ],
    [
      "rejects a snapshot that lists a learner with ID 0",
      { ...good, kind: "KIND_SNAPSHOT", snapshot: { log_index: 1, term: 1, learners: [0] } },
      "learners",
    ],
    [
      "accepts an append with consecutive log entries",
      { ...append, entries: [entry, { ...entry, log_index: 9 }] },
      undefined,
    ],
    [
      "rejects an append with a gap in its log indexes",
      { ...append, entries: [{ ...entry, log_index: 9 }] },
      "entries.log_index",
    ],
    ["rejects duplicate log entries", { ...append, entries: [entry, entry] }, "entries.log_index"],
    [
      "rejects an entry of an unknown kind",
      { ...append, entries: [{ ...entry, kind: 2 }] },
      "entries.kind",
    ],
    [
      "rejects an entry whose term is not a safe integer",
      { ...append, entries: [{ ...entry, term: 2 ** 60 }] },
      "entries.term",
    ],
  ])("%s", (_, message, field) => {
    expect(refusedField(() => receive([message]))).toBe(field);
  });

  it("rejects a whole batch that is too long or contains an invalid message", () => {
    expect(refusedField(() => receive([good, { ...good, to: 0 }]))).toBe("to");
    const full = Array.from({ length: frameMessagesMax }, () => good);
    expect(receive(full)).toHaveLength(frameMessagesMax);
    expect(refusedField(() => receive([...full, good]))).toBe("messages");
  });
});

describe("proposals forwarded to the leader", () => {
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

  it("keep their sender, leader epoch and proposal ID when they are decoded", () => {
    expect(decodeForward(request)).toMatchObject({
      from: 1,
      epoch: 2,
      tag: { member: 3, boot: 4, sequence: 5 },
    });
  });

  it.each(["from", "epoch", "tag_member", "tag_boot", "tag_sequence"] as const)(
    "are rejected if their protobuf field '%s' is out of range",
    (field) => {
      expect(refusedField(() => decodeForward({ ...request, [field]: 2 ** 60 }))).toBe(field);
      expect(refusedField(() => decodeForward({ ...request, [field]: -1 }))).toBe(field);
    },
  );
});
