/**
 * Tracks the least that a peer must have on its disk, to detect a copy of the disk that was taken
 * while the peer ran (boot-ledger.ts).
 *
 * The end of a log can move back, because a new leader replaces uncommitted entries. But a term
 * never decreases, a vote is final in its term, committed entries stay, and entries that match the
 * leader of a term stay as long as the member is in that term.
 */
import type { DurablePosition } from "../../../peers/types.js";
import { type Message, noMember } from "../../../raft/types.js";

const nothing = { vote: noMember, logIndex: 0, logTerm: 0, commitLogIndex: 0 } as const;

/** Returns the facts of a message that Raft sends only after they are durable. */
export function provenByMessage(message: Message): DurablePosition | undefined {
  const { term } = message;
  if (message.kind === "vote") return { ...nothing, term, vote: message.from };
  if (message.kind === "voteResponse" && !message.reject) {
    return { ...nothing, term, vote: message.to };
  }
  if (message.kind !== "appendResponse" || message.reject) return undefined;
  return { term, vote: noMember, logIndex: message.logIndex, logTerm: 0, commitLogIndex: 0 };
}

/** Omits the end of the log if the leader of the current term can still replace it. */
export function provenByReport(position: DurablePosition): DurablePosition {
  return position.logTerm === position.term ? position : { ...position, logIndex: 0, logTerm: 0 };
}

/** Combines two proven positions. Returns `known` itself if `proven` adds nothing. */
export function laterPosition(
  known: DurablePosition | undefined,
  proven: DurablePosition,
): DurablePosition {
  if (known === undefined) return proven;
  const commitLogIndex = Math.max(known.commitLogIndex, proven.commitLogIndex);
  if (proven.term > known.term) return { ...proven, commitLogIndex };
  const inTerm = proven.term === known.term ? proven : nothing;
  const vote = known.vote === noMember ? inTerm.vote : known.vote;
  const logIndex = Math.max(known.logIndex, inTerm.logIndex);
  const logTerm = Math.max(known.logTerm, inTerm.logTerm);
  const isSame =
    vote === known.vote &&
    logIndex === known.logIndex &&
    logTerm === known.logTerm &&
    commitLogIndex === known.commitLogIndex;
  return isSame ? known : { term: known.term, vote, logIndex, logTerm, commitLogIndex };
}

/** True if a member that started at `start` has lost a part of what it had proven before. */
export function hasLostData(start: DurablePosition, proven: DurablePosition): boolean {
  if (start.term < proven.term || start.logIndex < proven.commitLogIndex) return true;
  if (start.term > proven.term) return false;
  if (proven.vote !== noMember && start.vote !== proven.vote) return true;
  return start.logIndex < proven.logIndex || start.logTerm < proven.logTerm;
}
