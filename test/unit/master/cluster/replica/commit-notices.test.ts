/** Tests commit notices: when they are sent, with which messages, and when they are omitted. */
import { expect, it } from "vitest";

import { CommitNotices } from "../../../../../src/master/cluster/raft-backend/replica/driver.js";
import { commitNoticeDelayMs } from "../../../../../src/master/cluster/limits.js";
import type { Entry, Message } from "../../../../../src/master/raft/types.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

const entry: Entry = { logIndex: 9, term: 1, kind: "normal", data: new Uint8Array(0) };

function append(to: number, commit: number, entries: readonly Entry[] = []): Message {
  return { kind: "append", from: 1, to, term: 1, prevLogIndex: 8, prevLogTerm: 1, commit, entries };
}

function opened(): { notices: CommitNotices; clock: VirtualClock; late: Message[] } {
  const clock = new VirtualClock();
  const late: Message[] = [];
  return { notices: new CommitNotices(clock, (news) => late.push(...news)), clock, late };
}

it("the leader delays commit index updates so that each follower receives only the newest", () => {
  const { notices, clock, late } = opened();
  expect(notices.filter([append(2, 7), append(3, 7)])).toEqual([]);
  expect(notices.filter([append(2, 8)])).toEqual([]);
  clock.advanceSync(commitNoticeDelayMs);
  expect(late).toEqual([append(2, 8), append(3, 7)]);
  clock.advanceSync(commitNoticeDelayMs);
  expect(late).toHaveLength(2);
});

it("the leader sends a follower the new commit index with the next append or heartbeat", () => {
  const { notices, clock, late } = opened();
  notices.filter([append(2, 8), append(3, 8)]);
  const entries = append(2, 8, [entry]);
  const answer = { kind: "heartbeat", from: 1, to: 3, term: 1, commit: 8, readRound: 1 } as const;
  expect(notices.filter([entries, answer])).toEqual([entries, append(3, 8), answer]);
  clock.advanceSync(commitNoticeDelayMs);
  expect(late).toEqual([]);
});

it("a commit index update is sent at once to a follower that waits for the committed entry", () => {
  const { notices } = opened();
  notices.noteAwaited(2, 5);
  notices.noteAwaited(2, 7);
  expect(notices.filter([append(2, 4)])).toEqual([]);
  expect(notices.filter([append(2, 5), append(3, 5)])).toEqual([append(2, 5)]);
  expect(notices.filter([append(2, 7)])).toEqual([append(2, 7)]);
  expect(notices.filter([append(2, 8)])).toEqual([]);
});

it("the leader notifies a follower at once of each commit that the follower waits for", () => {
  const { notices } = opened();
  notices.noteAwaited(2, 7);
  notices.noteAwaited(2, 5);
  expect(notices.filter([append(2, 5)])).toEqual([append(2, 5)]);
  expect(notices.filter([append(2, 7)])).toEqual([append(2, 7)]);
  expect(notices.filter([append(2, 8)])).toEqual([]);
});

it("a stopped leader sends no pending commit index to its followers", () => {
  const { notices, clock, late } = opened();
  notices.filter([append(2, 7)]);
  notices.close();
  clock.advanceSync(commitNoticeDelayMs);
  expect(late).toEqual([]);
});
