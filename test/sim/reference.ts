/**
 * The reference model: a separate state machine that applies the committed entries in order. A
 * response to a client is correct if it equals the model's result at its position, and is not older
 * than any response that was received before the call began.
 */
import { assert, assertDefined } from "../../src/common/base/assert.js";
import { decodeEnvelope, payloadText } from "../../src/master/cluster/machine/log-entry.js";
import type { MemberRecord } from "../../src/master/cluster/machine/member-directory.js";
import { Machine, type AppliedEntry } from "../../src/master/cluster/machine/machine.js";
import { emptyMachineState, hashText } from "../../src/master/cluster/machine/machine-codec.js";
import { emptyMembership, isJoint } from "../../src/master/raft/membership.js";
import type { Entry, MemberId, Membership } from "../../src/master/raft/types.js";
import { type Command, decodeCommand } from "../../src/master/state/commands.js";
import type { CommandResult } from "../../src/master/state/outcome.js";
import { checkDelta, checkState } from "../support/state/invariants.js";
import { itemDelta, type ItemDelta } from "../../src/master/state/encoding/items.js";
import {
  type ClusterState,
  type IndexRecord,
  initialState,
  intentKey,
  isActive,
  type MoveRecord,
  primaryOf,
  type ShardRecord,
} from "../../src/common/model/model.js";
import type { PeerAddress } from "../../src/master/peers/types.js";
import { CatalogueChecker } from "./catalogue-checker.js";
import type { Coverage, Findings } from "./violation.js";

/** The position and result of a committed request. */
export interface Committed {
  readonly logIndex: number;
  readonly version: number;
  readonly result: CommandResult;
}

/** One version of the committed state. */
export interface AgreedVersion {
  readonly state: ClusterState;
  readonly hash: string;
  readonly items: ItemDelta | undefined;
}

/** One shard before and after a committed entry. */
export interface ShardChange {
  readonly index: IndexRecord;
  /** Undefined if the entry creates the index. */
  readonly before: ShardRecord | undefined;
  readonly after: ShardRecord;
}

/** Interval, in entries, at which the whole state is checked instead of only the changes. */
const wholeCheckEvery = 64;
/** Origins of clients' requests begin with this; what follows is the request's number. */
const originPrefix = "op-";

/** The origin under which a request is proposed. */
export function originOf(requestNo: number): string {
  return originPrefix + String(requestNo);
}

/** The inverse of {@link originOf}. Undefined if no client has sent the proposal. */
export function requestNoOf(origin: string): number | undefined {
  return origin.startsWith(originPrefix) ? Number(origin.slice(originPrefix.length)) : undefined;
}

export class Reference {
  /** Receives changes of shards in the order of the log. */
  onShard: ((change: ShardChange) => void) | undefined;
  /** Receives each committed entry, with the state after it. */
  onApplied: ((applied: AppliedEntry, state: Machine["state"]) => void) | undefined;
  readonly #findings: Findings;
  readonly #coverage: Coverage;
  readonly #catalogue: CatalogueChecker;
  /** Undefined before the cluster is formed. */
  #machine: Machine | undefined;
  /** Entries that were handed to any log, by position and term, until they are committed. */
  readonly #noted = new Map<string, Entry>();
  readonly #terms: number[] = [0];
  readonly #hashes: string[] = [];
  readonly #versions: AgreedVersion[] = [];
  readonly #committed = new Map<number, Committed>();
  readonly #memberships: { readonly logIndex: number; readonly membership: Membership }[] = [];
  /** Allocation id of the active primary by index uuid, shard and term, over all history. */
  readonly #primaries = new Map<string, string>();

  constructor(deps: { readonly findings: Findings; readonly coverage: Coverage }) {
    this.#findings = deps.findings;
    this.#coverage = deps.coverage;
    this.#catalogue = new CatalogueChecker(deps.findings);
  }

  get lastLogIndex(): number {
    return this.#terms.length - 1;
  }

  get state(): ClusterState {
    return this.#machine?.state.cluster ?? initialState();
  }

  /** Sets the founding members. Only the first call has an effect. */
  found(members: readonly PeerAddress[]): void {
    if (this.#machine !== undefined) return;
    const state = emptyMachineState(members);
    this.#machine = new Machine(state, hashText);
    this.#hashes.push(state.hash);
    this.#memberships.push({ logIndex: 0, membership: state.directory.membership });
    this.#noteVersion(this.#machine, undefined);
  }

  /** Called when an entry is passed to any log. */
  note(entry: Entry): void {
    this.#noted.set(keyOf(entry.logIndex, entry.term), entry);
  }

  /** Returns the term of a committed entry, or undefined if the position is not committed. */
  termAt(logIndex: number): number | undefined {
    return this.#terms[logIndex];
  }

  hashAt(logIndex: number): string | undefined {
    return this.#hashes[logIndex];
  }

  /** Undefined for a version that is not committed yet. */
  version(version: number): AgreedVersion | undefined {
    return this.#versions[version];
  }

  /** Undefined while the request is not committed. */
  committed(requestNo: number): Committed | undefined {
    return this.#committed.get(requestNo);
  }

  /** The configuration in force when everything up to the position is applied. */
  membershipAt(logIndex: number): Membership {
    const found = this.#memberships.findLast((one) => one.logIndex <= Math.max(0, logIndex));
    return found?.membership ?? emptyMembership;
  }

  /** The last committed configuration. */
  get membershipNow(): Membership {
    return this.membershipAt(this.lastLogIndex);
  }

  /** The last committed members. */
  get members(): readonly MemberRecord[] {
    return this.#machine?.state.directory.members ?? [];
  }

  /** Position of the last committed change of the members. */
  get membershipLogIndex(): number {
    return this.#memberships.at(-1)?.logIndex ?? 0;
  }

  /** True if the members are changing, or any log holds an uncommitted change. */
  get mayChangeMembers(): boolean {
    if (isJoint(this.membershipNow)) return true;
    const open = [...this.#noted.values()].filter(({ logIndex }) => logIndex > this.lastLogIndex);
    return open.some(({ kind }) => kind === "membership");
  }

  /** True if the member was removed. Its ID must never return. */
  wasRemoved(memberId: MemberId): boolean {
    return this.#machine?.state.directory.removed.includes(memberId) === true;
  }

  /** Called when the first member has committed the next entry. */
  commit(logIndex: number, term: number): void {
    assert(logIndex === this.#terms.length, "entries are committed in order");
    const key = keyOf(logIndex, term);
    const entry = assertDefined(this.#noted.get(key), "a committed entry was in a log");
    this.#noted.delete(key);
    this.#terms.push(term);
    const machine = assertDefined(this.#machine, "the cluster was formed");
    const applied = machine.applyEntry(entry);
    this.#hashes.push(machine.state.hash);
    if (entry.kind === "membership") this.#switch(logIndex, machine.state.directory.membership);
    if (applied.isEpochStart) this.#coverage.count("epoch begun");
    if (applied.delta !== undefined) {
      this.#noteVersion(machine, itemDelta(applied.delta));
      this.#checkChange(applied.delta, logIndex);
    }
    this.#noteRequest(entry, applied);
    this.onApplied?.(applied, machine.state);
  }

  #switch(logIndex: number, membership: Membership): void {
    this.#memberships.push({ logIndex, membership });
    this.#coverage.count(isJoint(membership) ? "joint configuration" : "configuration changed");
  }

  #noteVersion(machine: Machine, items: ItemDelta | undefined): void {
    const { cluster: state, hash } = machine.state;
    this.#versions[state.version] = { state, hash, items };
  }

  #noteRequest(entry: Entry, { result }: AppliedEntry): void {
    if (result === undefined) return;
    const envelope = decodeEnvelope(entry.data);
    if (typeof envelope === "string") return;
    const command = decodeCommand(payloadText(envelope));
    if (command === undefined) return;
    if (result.ok) this.#checkFence(command, entry.logIndex);
    const requestNo = requestNoOf(envelope.origin);
    if (requestNo === undefined) return;
    this.#catalogue.applied(command, result, this.state);
    const known = this.#committed.get(requestNo);
    this.#findings.expect(known === undefined, "once only", () => {
      const where = `${String(known?.logIndex)} and ${String(entry.logIndex)}`;
      return `request ${String(requestNo)} was applied twice, at ${where}`;
    });
    const { version } = this.state;
    this.#committed.set(requestNo, { logIndex: entry.logIndex, version, result });
  }

  /** A leader's decision is only valid in its term. */
  #checkFence(command: Command, logIndex: number): void {
    const epoch = "epoch" in command ? command.epoch : 0;
    const current = this.#machine?.state.leader.epoch ?? 0;
    if (epoch !== 0) this.#coverage.count("leader's decision applied");
    this.#findings.expect(epoch === 0 || epoch === current, "fenced by epoch", () => {
      return `at ${String(logIndex)} a decision of ${String(epoch)} counts under ${String(current)}`;
    });
  }

  #checkChange(delta: NonNullable<AppliedEntry["delta"]>, logIndex: number): void {
    for (const problem of checkDelta(delta)) this.#findings.add("state step", problem);
    if (logIndex % wholeCheckEvery === 0) {
      for (const problem of checkState(delta.after)) this.#findings.add("state", problem);
    }
    for (const change of delta.changes) {
      if (change.kind === "move") this.#noteMove(change.after, delta.before);
      else if (change.kind === "shard") {
        this.#checkShard(change.indexUuid, change.before, change.after);
        const index = delta.after.indices.get(change.indexName);
        const { before, after } = change;
        if (index !== undefined && after !== undefined) this.onShard?.({ index, before, after });
      } else if (change.kind === "index" && change.after !== undefined) {
        const { before, after: index } = change;
        for (const after of index.shards) {
          this.#checkShard(index.uuid, undefined, after);
          if (before === undefined) this.onShard?.({ index, before, after });
        }
      }
    }
  }

  #noteMove({ event, fromNode, reason }: MoveRecord, { intents }: ClusterState): void {
    this.#coverage.count(`copy ${event}`);
    const isDrained = intents.has(intentKey("drain", fromNode));
    if (event === "moved" && isDrained) this.#coverage.count("copy left a drained node");
    const wasAwaited = event === "assigned" && /^node .*left$/.test(reason);
    if (wasAwaited) this.#coverage.count("lost copy replaced after its delay");
  }

  /** Checks that a shard has one primary per term, and that only an in-sync copy is promoted. */
  #checkShard(
    indexUuid: string,
    before: ShardRecord | undefined,
    after: ShardRecord | undefined,
  ): void {
    if (after === undefined) return;
    const primary = primaryOf(after);
    if (primary === undefined || !isActive(primary)) return;
    const { allocationId } = primary;
    const term = String(after.primaryTerm);
    const key = `${indexUuid}/${String(after.number)}/${term}`;
    const known = this.#primaries.get(key) ?? allocationId;
    this.#primaries.set(key, allocationId);
    this.#findings.expect(known === allocationId, "one primary per term", () => {
      return `${key}: ${known} and ${allocationId}`;
    });
    const was = before === undefined ? undefined : primaryOf(before);
    if (before === undefined || was?.allocationId === allocationId) return;
    this.#coverage.count(before.everStarted ? "replica promoted" : "primary started");
    const target = before.copies.find((copy) => copy.allocationId === allocationId);
    const isMove = target?.state === "INITIALIZING" && target.relocatesSlot >= 0;
    const mayLead = !before.everStarted || isMove || before.inSync.includes(allocationId);
    this.#findings.expect(mayLead, "promotion from in-sync", () => {
      return `${key}: ${allocationId} became primary, in-sync were ${before.inSync.join(" ")}`;
    });
  }
}

function keyOf(logIndex: number, term: number): string {
  return `${String(logIndex)}/${String(term)}`;
}
