/**
 * The replicated list of members, called the directory. It adds names, addresses and the IDs of
 * removed members to the Raft configuration, which has only IDs. It starts with the initial members
 * (founders) and changes only when a membership entry is applied.
 */
import { assertDefined } from "../../../common/base/assert.js";
import { compareNumbers, sortedNumbers } from "../../../common/base/sorted.js";
import {
  allMembers,
  assertMembership,
  changeMembership,
  decodeMembershipChange,
} from "../../raft/membership.js";
import {
  type MemberId,
  type Membership,
  type MembershipChange,
  noMember,
} from "../../raft/types.js";
import type { CurrentMember, PeerAddress } from "../../peers/types.js";
import { placeholderIdMin } from "../member.js";

export interface MemberRecord extends PeerAddress {
  /** True for a learner that becomes a voter automatically once it has caught up. */
  readonly promotes: boolean;
  /** Member that this learner replaces when it is promoted, or {@link noMember}. */
  readonly replaces: MemberId;
  /**
   * True for a spare: a standby learner that can automatically replace a lost voter. If `promotes`
   * is also true, the spare is a former voter, and gets its vote back after it has caught up.
   */
  readonly spare?: boolean;
  readonly zone?: string;
}

export interface Directory {
  readonly membership: Membership;
  /** One per ID in `membership`, sorted by ID. */
  readonly members: readonly MemberRecord[];
  /** IDs of removed members, ascending. They are kept forever and never used again. */
  readonly removed: readonly MemberId[];
}

/** Update of a {@link MemberRecord}, in which absent fields keep their values. */
export interface RecordChange {
  readonly memberId: MemberId;
  readonly promotes?: boolean;
  readonly address?: string;
  readonly replaces?: MemberId;
  readonly spare?: boolean;
  /** An empty string removes the zone. */
  readonly zone?: string;
}

/** Changes of the member records, stored in the `context` of a Raft membership change. */
export interface MembershipNote {
  readonly add?: MemberRecord;
  readonly set?: readonly RecordChange[];
  /** Description for people. Absent in logs of release 0.1.0. */
  readonly what?: string;
  readonly origin: string;
}

/**
 * Format versions of {@link MembershipNote}. Version 2 can have several record changes, spares and
 * zones. It is written only if version 1 cannot express the change, so that members without the
 * feature `spares` can read all other entries.
 */
const noteVersions = { oneChange: 1, spares: 2 } as const;

export function foundingDirectory(founders: readonly PeerAddress[]): Directory {
  const members = founders.map(({ memberId, nodeId, address }) => ({
    memberId,
    nodeId,
    address,
    promotes: false,
    replaces: noMember,
  }));
  members.sort((a, b) => compareNumbers(a.memberId, b.memberId));
  const membership: Membership = {
    voters: members.map((member) => member.memberId),
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    autoLeave: false,
  };
  return { membership, members, removed: [] };
}

/**
 * Directory of a cluster that restarts from the data of one member. That member has a new ID and is
 * the only voter. The others keep their IDs and become learners, and the former voters among them
 * get their votes back once they have caught up. A member is removed instead if a learner was
 * replacing it, or if it has the name or the address of `self`.
 */
export function revivedDirectory(
  former: Directory,
  self: PeerAddress & { readonly formerId: MemberId },
): Directory {
  const { formerId, memberId, nodeId, address } = self;
  const stays = (one: MemberRecord): boolean =>
    one.memberId !== formerId &&
    !former.members.some((other) => other.replaces === one.memberId) &&
    one.nodeId !== nodeId &&
    one.address !== address;
  const others = former.members.filter(stays).map((one) => ({
    ...one,
    promotes: promotesLater(former, one),
    replaces: noMember,
  }));
  const [own] = foundingDirectory([{ memberId, nodeId, address }]).members;
  const members = [...others, assertDefined(own, "the founding member exists")];
  members.sort((a, b) => compareNumbers(a.memberId, b.memberId));
  const gone = former.members.filter((one) => !others.some((o) => o.memberId === one.memberId));
  const learners = others.map((one) => one.memberId);
  return {
    membership: {
      voters: [memberId],
      votersOutgoing: [],
      learnersNext: [],
      autoLeave: false,
      learners,
    },
    members,
    removed: sortedNumbers([...former.removed, ...gone.map((one) => one.memberId)]),
  };
}

/** True if a member has a vote, or gets one automatically. */
function promotesLater({ membership }: Directory, { memberId, promotes }: MemberRecord): boolean {
  return promotes || !membership.learners.includes(memberId);
}

/**
 * Directory of a cluster that was restored from a backup. The member with the backup is the only
 * voter. All other members have lost their data and need new IDs. Each is listed as a placeholder,
 * a learner with a reserved ID, until a master with the same node ID and an empty disk replaces it.
 */
export function restoredDirectory(former: Directory, self: PeerAddress): Directory {
  const gone = [...former.removed, ...former.members.map((one) => one.memberId)];
  const firstId = Math.max(placeholderIdMin, ...gone.map((id) => id + 1));
  const names = new Set([self.nodeId]);
  const others = former.members.filter(({ nodeId, address }) => {
    if (names.has(nodeId) || address === self.address) return false;
    names.add(nodeId);
    return true;
  });
  const placeholders = others.map((one, at) => ({
    ...one,
    memberId: firstId + at,
    promotes: promotesLater(former, one),
    replaces: noMember,
  }));
  const alone = foundingDirectory([self]);
  return {
    membership: { ...alone.membership, learners: placeholders.map((one) => one.memberId) },
    members: [...alone.members, ...placeholders],
    removed: sortedNumbers(new Set(gone)),
  };
}

export function recordOf(directory: Directory, memberId: MemberId): MemberRecord | undefined {
  return directory.members.find((member) => member.memberId === memberId);
}

export function currentMembers({ members, membership }: Directory): CurrentMember[] {
  return members.map(({ memberId, nodeId, address }) => {
    const suffrage = membership.learners.includes(memberId) ? "learner" : "voter";
    return { memberId, nodeId, address, suffrage };
  });
}

export function encodeNote({ set = [], ...note }: MembershipNote): Uint8Array {
  const records = [...set, ...(note.add === undefined ? [] : [note.add])];
  const needsVersion2 =
    set.length > 1 ||
    records.some(({ spare, zone }) => spare !== undefined || zone !== undefined) ||
    set.some(({ replaces }) => replaces !== undefined);
  const version = needsVersion2 ? noteVersions.spares : noteVersions.oneChange;
  const changes = set.length === 0 ? {} : { set: needsVersion2 ? set : set[0] };
  return new TextEncoder().encode(JSON.stringify({ version, ...changes, ...note }));
}

/**
 * Returns the note of an applied membership entry, or undefined if the entry has none because the
 * Raft core appended it.
 */
export function noteOfEntry(data: Uint8Array): MembershipNote | undefined {
  const change = decodeMembershipChange(data);
  if (change === undefined || change.context.length === 0) return undefined;
  const note = decodeNote(change.context);
  return typeof note === "string" ? undefined : note;
}

/**
 * Applies the Raft change and the record changes of a membership entry, and moves members that left
 * the configuration to `removed`. Returns an error message if this release cannot apply the entry.
 */
export function applyMembershipEntry(directory: Directory, data: Uint8Array): Directory | string {
  const change = decodeMembershipChange(data);
  if (change === undefined) return "the membership change has an unknown format";
  const note = decodeNote(change.context);
  if (typeof note === "string") return note;
  const outcome = changeMembership(directory.membership, change);
  if (!outcome.ok) return `the membership change is invalid: ${outcome.problem}`;
  const { membership } = outcome;
  const ids = allMembers(membership);
  const records = new Map(directory.members.map((member) => [member.memberId, member]));
  if (note.add !== undefined) records.set(note.add.memberId, note.add);
  for (const set of note.set ?? []) {
    const known = records.get(set.memberId);
    if (known !== undefined) records.set(set.memberId, changedRecord(known, set));
  }
  const members: MemberRecord[] = [];
  for (const id of ids) {
    const record = records.get(id);
    if (record === undefined) return `the membership change does not name member ${String(id)}`;
    if (directory.removed.includes(id)) return `member ${String(id)} was removed before`;
    members.push(membership.voters.includes(id) ? asVoter(record) : record);
  }
  const gone = directory.members.filter((member) => !ids.includes(member.memberId));
  const removed = sortedNumbers([...directory.removed, ...gone.map((member) => member.memberId)]);
  return { membership, members, removed };
}

function changedRecord(
  { spare: wasSpare, zone: oldZone = "", ...known }: MemberRecord,
  { spare = wasSpare === true, zone = oldZone, ...set }: RecordChange,
): MemberRecord {
  const details = { ...(spare && { spare }), ...(zone !== "" && { zone }) };
  return { ...known, ...set, ...details };
}

function asVoter(record: MemberRecord): MemberRecord {
  const { memberId, promotes, replaces, spare = false } = record;
  if (!promotes && replaces === noMember && !spare) return record;
  return changedRecord(record, { memberId, promotes: false, replaces: noMember, spare: false });
}

/**
 * An empty `context` (no note) occurs only in the entry with which the Raft core leaves a joint
 * configuration.
 */
function decodeNote(context: MembershipChange["context"]): MembershipNote | string {
  if (context.length === 0) return { origin: "" };
  const value = parseContext(context);
  if (typeof value === "string") return value;
  const { version, add, set, what, origin } = value;
  if (version !== noteVersions.oneChange && version !== noteVersions.spares) {
    return `a membership change of version ${String(version)} is newer than this release`;
  }
  const record = add === undefined ? undefined : readRecord(add);
  const sets: unknown[] = Array.isArray(set) ? set : set === undefined ? [] : [set];
  const changes = sets.map(readRecordChange).filter((change) => change !== undefined);
  const isMalformed =
    typeof origin !== "string" ||
    (add !== undefined && record === undefined) ||
    changes.length < sets.length;
  if (isMalformed) return "the metadata of the membership change is malformed";
  return {
    origin,
    ...(typeof what === "string" && { what }),
    ...(record === undefined ? undefined : { add: record }),
    ...(changes.length === 0 ? undefined : { set: changes }),
  };
}

function parseContext(context: Uint8Array): Readonly<Record<string, unknown>> | string {
  let value: unknown;
  try {
    value = JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(context));
  } catch {
    return "the metadata of the membership change cannot be read";
  }
  if (typeof value !== "object" || value === null) return "the membership change is malformed";
  return value as Record<string, unknown>;
}

export function readRecord(value: unknown): MemberRecord | undefined {
  if (typeof value !== "object" || value === null || !areFieldsValid(value)) return undefined;
  const { memberId, nodeId, address, promotes, replaces, spare, zone } = value;
  if (memberId === undefined || replaces === undefined || typeof nodeId !== "string") {
    return undefined;
  }
  if (address === undefined || promotes === undefined || zone === "") return undefined;
  const details = { ...(spare && { spare }), ...(zone !== undefined && { zone }) };
  return { memberId, nodeId, address, promotes, replaces, ...details };
}

function readRecordChange(value: unknown): RecordChange | undefined {
  if (typeof value !== "object" || value === null || !areFieldsValid(value)) return undefined;
  const { memberId, promotes, address, replaces, spare, zone } = value;
  const fields = Object.entries({ promotes, address, replaces, spare, zone });
  const changes = fields.filter(([, field]) => field !== undefined);
  if (memberId === undefined || changes.length === 0) return undefined;
  return { memberId, ...Object.fromEntries(changes) };
}

const fieldChecks: Readonly<Record<string, (value: unknown) => boolean>> = {
  memberId: isId,
  promotes: (value) => typeof value === "boolean",
  address: (value) => typeof value === "string",
  replaces: (value) => value === noMember || isId(value),
  spare: (value) => typeof value === "boolean",
  zone: (value) => typeof value === "string",
};

function areFieldsValid(value: object): value is Partial<RecordChange & { nodeId: unknown }> {
  const fields = value as Record<string, unknown>;
  return Object.entries(fieldChecks).every(
    ([name, isValid]) => fields[name] === undefined || isValid(fields[name]),
  );
}

export function isId(value: unknown): value is MemberId {
  return typeof value === "number" && Number.isSafeInteger(value) && value > noMember;
}

export function directoryProblem(directory: Directory): string | undefined {
  const { membership, members, removed } = directory;
  const ids = allMembers(membership);
  const listed = members.map((member) => member.memberId);
  if (listed.length !== ids.length || !ids.every((id, at) => listed[at] === id)) {
    return `the member list has IDs ${listed.join(",")}, but the Raft configuration has ${ids.join(",")}`;
  }
  const alsoRemoved = ids.find((id) => removed.includes(id));
  return alsoRemoved === undefined
    ? undefined
    : `member ${String(alsoRemoved)} is also recorded as removed`;
}

/**
 * Canonical text of a directory. Members compare its hash, so the text of a record without `spare`
 * and `zone` must stay as older releases write it.
 */
export function directoryText(directory: Directory): string {
  assertMembership(directory.membership);
  const { voters, votersOutgoing, learners, learnersNext, autoLeave } = directory.membership;
  const members = directory.members.map(({ spare = false, zone = "", ...member }) => [
    member.memberId,
    member.nodeId,
    member.address,
    member.promotes,
    member.replaces,
    ...(spare || zone !== "" ? [spare, zone] : []),
  ]);
  return JSON.stringify([
    voters,
    votersOutgoing,
    learners,
    learnersNext,
    autoLeave,
    members,
    directory.removed,
  ]);
}

/** Error message for a process at `address` whose data directory was copied from `original`. */
export function copyText(original: Omit<PeerAddress, "memberId">, address: string): string {
  const { nodeId, address: runsAt } = original;
  return (
    `this directory is a copy of ${nodeId}, which runs at ${runsAt}. ` +
    `To add a master at ${address}, start it with an empty data directory and --join. ` +
    `To move ${nodeId}, stop it at ${runsAt} first`
  );
}
