/**
 * One Raft core (`RaftNode`), for unit tests that play the part of its peers. The test delivers
 * every message, and decides when a `Ready` becomes durable. As in etcd, a `Ready` is a batch of
 * entries and messages. Most methods return the messages that the member sends in response.
 */
import { assert, assertDefined } from "../../../src/common/base/assert.js";
import type { Random } from "../../../src/common/base/random.js";
import { checkState } from "../../../src/master/raft/invariants.js";
import { defaultRaftConfig } from "../../../src/master/raft/limits.js";
import { emptyMembership } from "../../../src/master/raft/membership.js";
import { RaftNode } from "../../../src/master/raft/node.js";
import type {
  AppendMessage,
  Entry,
  MemberId,
  Membership,
  MembershipChange,
  MembershipStep,
  Message,
  ProgressView,
  ProposeResult,
  RaftConfig,
  RaftEvent,
  RaftView,
  ReadState,
  Ready,
  Role,
  SnapshotMeta,
} from "../../../src/master/raft/types.js";

/** Initial state of the member. By default, it has ID 1, an empty log and the voters 1, 2 and 3. */
export interface ScriptedMemberOptions {
  readonly id?: MemberId;
  readonly voters?: readonly MemberId[];
  readonly learners?: readonly MemberId[];
  /** Overrides `voters` and `learners`, for example with a joint configuration. */
  readonly membership?: Membership;
  /** Term of each log entry. The entries start after `snapshot`, or without one at index 1. */
  readonly terms?: readonly number[];
  readonly snapshot?: { readonly logIndex: number; readonly term: number };
  /** The member's current term. Default: the highest term in its log. */
  readonly term?: number;
  readonly vote?: MemberId;
  readonly commit?: number;
  readonly applied?: number;
  readonly config?: Partial<RaftConfig>;
  /** Ticks added to the election timeout in place of a random number. Ignored with `random`. */
  readonly extraTimeoutTicks?: number;
  readonly random?: Random;
}

/** Message type with this `kind`. Unlike `Extract`, also finds a type that has several kinds. */
export type MessageOf<Kind, Each extends Message = Message> = Each extends { kind: infer Kinds }
  ? Kind extends Kinds
    ? Each
    : never
  : never;

/** A message of one kind, without sender and receiver. The term is optional. */
type MessageBody<Kind extends Message["kind"]> = Omit<
  MessageOf<Kind>,
  "kind" | "from" | "to" | "term"
> & {
  readonly term?: number;
};

/** Builds an entry for each term, starting after `prevLogIndex`. Each has one byte of payload. */
function entriesAfter(prevLogIndex: number, terms: readonly number[]): readonly Entry[] {
  return terms.map((term, at) => ({
    logIndex: prevLogIndex + 1 + at,
    term,
    kind: "normal",
    data: new Uint8Array([at]),
  }));
}

/**
 * Parses a membership change such as `v4 l5 r1 u2`: add voter 4, add learner 5, remove 1, update 2.
 * The empty string ends a joint configuration.
 */
export function parseChange(
  text: string,
  transition: MembershipChange["transition"] = "auto",
): MembershipChange {
  const kinds = { v: "addVoter", l: "addLearner", r: "remove", u: "update" } as const;
  const steps = text.split(" ").flatMap((word): MembershipStep[] => {
    if (word === "") return [];
    const kind = assertDefined(kinds[word.charAt(0) as keyof typeof kinds], "a known step");
    return [{ kind, member: Number(word.slice(1)) }];
  });
  return { transition, steps, context: new Uint8Array(0) };
}

export class ScriptedMember {
  readonly id: MemberId;
  readonly node: RaftNode;
  // All output of the core so far, for assertions:
  readonly applied: Entry[] = [];
  readonly readStates: ReadState[] = [];
  readonly events: RaftEvent[] = [];
  readonly readys: Ready[] = [];

  constructor(options: ScriptedMemberOptions = {}) {
    const { voters = [1, 2, 3], learners = [], terms = [], extraTimeoutTicks = 0 } = options;
    this.id = options.id ?? 1;
    const membership = options.membership ?? { ...emptyMembership, voters, learners };
    const snapshot: SnapshotMeta = { logIndex: 0, term: 0, ...options.snapshot, membership };
    const random = options.random ?? { uint32: () => 0, below: () => extraTimeoutTicks };
    const defaults = { ...defaultRaftConfig(this.id, random), preVote: false, checkQuorum: false };
    const applied = options.applied ?? snapshot.logIndex;
    this.node = new RaftNode(
      { ...defaults, ...options.config },
      {
        hardState: {
          term: options.term ?? Math.max(snapshot.term, ...terms, 0),
          vote: options.vote ?? 0,
          commit: options.commit ?? applied,
        },
        snapshot,
        entries: entriesAfter(snapshot.logIndex, terms),
        applied,
        membership,
      },
    );
  }

  /** Creates a leader. It has sent the empty entry of its term, which no peer has acknowledged. */
  static leader(options: ScriptedMemberOptions = {}): ScriptedMember {
    const member = new ScriptedMember(options);
    member.elect();
    return member;
  }

  get view(): RaftView {
    return this.node.inspect();
  }

  get role(): Role {
    return this.view.role;
  }

  get term(): number {
    return this.view.term;
  }

  /** Term of each entry in the log, first to last. */
  get terms(): readonly (number | undefined)[] {
    const { firstLogIndex, lastLogIndex } = this.view;
    const count = lastLogIndex - firstLogIndex + 1;
    return Array.from({ length: count }, (_, at) => this.node.termAt(firstLogIndex + at));
  }

  progressOf(member: MemberId): ProgressView {
    const progress = this.view.progress.find((candidate) => candidate.member === member);
    return assertDefined(progress, `member ${String(member)} is known`);
  }

  /** Starts an election, like `MsgHup` in etcd. */
  campaign(): readonly Message[] {
    this.node.stepLocal({ kind: "hup" });
    return this.settle();
  }

  tick(count = 1): readonly Message[] {
    const sent: Message[] = [];
    for (let ticks = 0; ticks < count; ticks += 1) {
      this.node.tick();
      sent.push(...this.settle());
    }
    return sent;
  }

  /** Proposes one entry of each size. Nothing is sent or persisted until `settle`. */
  propose(...sizesBytes: readonly number[]): ProposeResult {
    return this.node.propose(sizesBytes.map((size) => new Uint8Array(size)));
  }

  /** Campaigns and receives every other voter's vote. */
  elect(): void {
    this.campaign();
    const { voters, votersOutgoing } = this.view.membership;
    for (const kind of ["preVoteResponse", "voteResponse"] as const) {
      for (const voter of new Set([...voters, ...votersOutgoing])) {
        if (voter === this.id) continue;
        const term = kind === "voteResponse" ? this.term : this.term + 1; // Pre-vote: next term.
        this.receive(voter, kind, { reject: false, term });
      }
    }
    assert(this.role === "leader", "the member was elected");
  }

  /** Delivers a message from a peer, by default in this member's term. Does not call `settle`. */
  deliver<Kind extends Message["kind"]>(from: MemberId, kind: Kind, body: MessageBody<Kind>): void {
    const message = { term: this.term, ...body, kind, from, to: this.id };
    this.node.step(message as unknown as Message);
    checkState(this.view);
  }

  /** Like {@link ScriptedMember.deliver}, and then calls {@link ScriptedMember.settle}. */
  receive<Kind extends Message["kind"]>(
    from: MemberId,
    kind: Kind,
    body: MessageBody<Kind>,
  ): readonly Message[] {
    this.deliver(from, kind, body);
    return this.settle();
  }

  receiveAppend(
    from: MemberId,
    { prev = [0, 0], terms = [], commit = 0, term = this.term }: AppendOptions,
  ): readonly Message[] {
    const [prevLogIndex, prevLogTerm] = prev;
    const entries = entriesAfter(prevLogIndex, terms);
    return this.receive(from, "append", { prevLogIndex, prevLogTerm, entries, commit, term });
  }

  /** Delivers a peer's acknowledgement of all entries up to `logIndex`. */
  acknowledge(from: MemberId, logIndex: number): readonly Message[] {
    const accepted = { reject: false, hintLogIndex: 0, hintTerm: 0 };
    return this.receive(from, "appendResponse", { logIndex, ...accepted });
  }

  /** Delivers a peer's rejection of the append after `logIndex`. `hint` is [log index, term]. */
  rejectAppend(
    from: MemberId,
    logIndex: number,
    hint: readonly [number, number],
  ): readonly Message[] {
    const [hintLogIndex, hintTerm] = hint;
    return this.receive(from, "appendResponse", { logIndex, reject: true, hintLogIndex, hintTerm });
  }

  /** `readRound` numbers the heartbeats that confirm ReadIndex requests. 0 = no request waits. */
  receiveHeartbeat(from: MemberId, commit = 0, readRound = 0): readonly Message[] {
    return this.receive(from, "heartbeat", { commit, readRound });
  }

  /** Makes all peers acknowledge this leader's log, so that all entries are applied. */
  acknowledgeAll(): void {
    const { progress, lastLogIndex } = this.view;
    for (const { member } of progress) {
      if (member !== this.id) this.acknowledge(member, lastLogIndex);
    }
  }

  /** Persists every `Ready`, and applies the committed entries. Returns the sent messages. */
  settle(): readonly Message[] {
    const sent: Message[] = [];
    while (this.node.hasReady()) {
      const ready = this.takeReady();
      this.node.persisted(ready.mark); // `mark` is the sequence number of the `Ready`.
      sent.push(...ready.sendNow, ...ready.sendAfterPersist);
      this.apply(ready.committed);
    }
    checkState(this.view);
    return sent;
  }

  /** Takes a Ready without making it durable or applying anything. */
  takeReady(): Ready {
    const ready = this.node.ready();
    this.readys.push(ready);
    this.readStates.push(...ready.readStates);
    this.events.push(...ready.events);
    return ready;
  }

  apply(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.applied.push(entry);
      this.node.applied(entry.logIndex);
    }
  }

  /** Takes a snapshot at the last applied entry, and discards the log up to `discardUpTo`. */
  compact(discardUpTo: number): void {
    const { applied, membership } = this.view;
    const term = assertDefined(this.node.termAt(applied), "the applied entry is in the log");
    this.node.compact({ logIndex: applied, term, membership }, discardUpTo);
  }
}

export interface AppendOptions {
  /** Log index and term of the entry that precedes the new ones. */
  readonly prev?: readonly [number, number];
  readonly terms?: readonly number[]; // Term of each new entry.
  readonly commit?: number;
  readonly term?: number; // The sender's current term.
}

export function ofKind<Kind extends Message["kind"]>(
  messages: readonly Message[],
  kind: Kind,
): readonly MessageOf<Kind>[] {
  return messages.filter((message): message is MessageOf<Kind> & Message => message.kind === kind);
}

/** Formats the appends to one member as `prevLogIndex/prevLogTerm [entry terms] commit`. */
export function appendTexts(messages: readonly Message[], to: MemberId): readonly string[] {
  return ofKind(messages, "append")
    .filter((message) => message.to === to)
    .map(showAppend);
}

function showAppend({ prevLogIndex, prevLogTerm, entries, commit }: AppendMessage): string {
  const terms = entries.map(({ term }) => term).join(" ");
  return `${String(prevLogIndex)}/${String(prevLogTerm)} [${terms}] ${String(commit)}`;
}
