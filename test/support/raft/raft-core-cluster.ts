/**
 * A cluster of Raft cores (`RaftNode`) with simulated disks, for tests of the algorithm alone.
 * Messages stay in flight until a test delivers, drops or repeats them. Every step is checked
 * against Raft's invariants.
 */
import { assert, assertDefined } from "../../../src/common/base/assert.js";
import { createRandom } from "../../../src/common/base/random.js";
import { defaultRaftConfig } from "../../../src/master/raft/limits.js";
import { emptyMembership } from "../../../src/master/raft/membership.js";
import type {
  MemberId,
  Membership,
  Message,
  RaftConfig,
  RaftEvent,
  ReadState,
} from "../../../src/master/raft/types.js";
import { ClusterChecker } from "./checker.js";
import { type MemberCallbacks, SimMember } from "./sim-member.js";

/** A ReadIndex request. */
interface StartedRead {
  readonly member: MemberId;
  /** Highest commit index of any member when the request began. */
  readonly commitAtStart: number;
}

export interface RaftCoreClusterOptions {
  readonly voters: readonly MemberId[];
  readonly learners?: readonly MemberId[];
  /** Members that start outside the cluster, and can be added later. */
  readonly joiners?: readonly MemberId[];
  readonly seed: number;
  readonly config?: Partial<RaftConfig>;
  /** Initial disk contents by member ID. All other members start with an empty disk. */
  readonly logs?: Readonly<Record<MemberId, DiskLog>>;
}

export interface DiskLog {
  /** Term of each log entry, starting at index 1. */
  readonly terms: readonly number[];
  /** Current term. Default: the highest of `terms`. The member has not voted. */
  readonly term?: number;
  readonly commit?: number;
}

export class RaftCoreCluster {
  readonly members: Map<MemberId, SimMember> = new Map();
  readonly checker: ClusterChecker = new ClusterChecker((id) => this.members.get(id));
  readonly completedReads: (ReadState & { readonly member: MemberId })[] = [];
  readonly events: { readonly member: MemberId; readonly event: RaftEvent }[] = [];
  /** Messages in flight, oldest first. */
  inFlight: Message[] = [];
  /** A hook that tests may replace. It runs for each sent message. */
  onSend: (message: Message) => void = () => undefined;
  readonly #cutLinks = new Set<string>();
  readonly #reads = new Map<number, StartedRead>(); // By request ID.
  #lastRequestId = 0;

  constructor(options: RaftCoreClusterOptions) {
    const { voters, learners = [], joiners = [], seed } = options;
    const initialMembership: Membership = { ...emptyMembership, voters, learners };
    for (const id of [...voters, ...learners, ...joiners]) {
      const defaults = defaultRaftConfig(id, createRandom(seed * 1000 + id));
      const membership = joiners.includes(id) ? emptyMembership : initialMembership;
      const config = { ...defaults, ...options.config };
      this.members.set(id, new SimMember(config, membership, this.#callbacks()));
      const log = options.logs?.[id];
      if (log !== undefined) this.#fillDisk(this.member(id), log);
    }
  }

  member(id: MemberId): SimMember {
    return assertDefined(this.members.get(id), `there is a member ${String(id)}`);
  }

  get liveMembers(): readonly SimMember[] {
    return [...this.members.values()].filter(({ isUp }) => isUp);
  }

  /** The leader with the highest term, if there is one. */
  get leader(): SimMember | undefined {
    const leaders = this.liveMembers.filter(({ node }) => node.inspect().role === "leader");
    leaders.sort((a, b) => b.node.inspect().term - a.node.inspect().term);
    return leaders[0];
  }

  /** Drops all messages from `from` to `to`. The opposite direction stays open. */
  cutLink(from: MemberId, to: MemberId): void {
    this.#cutLinks.add(`${String(from)}>${String(to)}`);
  }

  healAll(): void {
    this.#cutLinks.clear();
  }

  /** Delivers a message. Returns false if the link is cut or the receiver is down. */
  deliver(message: Message): boolean {
    const receiver = this.members.get(message.to);
    const isCut = this.#cutLinks.has(`${String(message.from)}>${String(message.to)}`);
    if (receiver === undefined || !receiver.isUp || isCut) return false;
    receiver.node.step(message);
    this.checker.observe(receiver);
    return true;
  }

  takeMessage(position: number): Message {
    const [message] = this.inFlight.splice(position, 1);
    return assertDefined(message, "there is a message at the position");
  }

  /** Starts a ReadIndex request on a member. Returns its ID, or 0 if the member rejects it. */
  startRead(id: MemberId): number {
    this.#lastRequestId += 1;
    const requestId = this.#lastRequestId;
    const result = this.member(id).node.readIndex(requestId);
    if (!result.ok) return 0;
    const commitAtStart = this.checker.commitMax;
    this.#reads.set(requestId, { member: id, commitAtStart });
    return requestId;
  }

  /** Completes all pending work and delivers all messages in order, until none is left. */
  settle(): void {
    for (let round = 0; round < 10_000; round += 1) {
      for (const member of this.liveMembers) member.settle();
      if (this.inFlight.length === 0) return;
      for (const message of this.inFlight.splice(0)) this.deliver(message);
    }
    assert(this.inFlight.length === 0, "the members eventually stop sending messages");
  }

  tickAll(): void {
    for (const member of this.liveMembers) {
      member.node.tick();
      this.checker.observe(member);
    }
    this.settle();
  }

  /** Also restarts the member, because a core reads its disk only at startup. */
  #fillDisk(member: SimMember, { terms, term = Math.max(0, ...terms), commit = 0 }: DiskLog): void {
    member.crash(0); // No pending write reaches the disk.
    member.disk.hardState = { term, vote: 0, commit };
    member.disk.entries = terms.map((entryTerm, at) => ({
      logIndex: at + 1,
      term: entryTerm,
      kind: "normal",
      data: new Uint8Array([entryTerm]),
    }));
    member.restart(0); // No applied entry is lost.
  }

  #callbacks(): MemberCallbacks {
    return {
      checker: this.checker,
      send: (message) => {
        this.onSend(message);
        this.inFlight.push(message);
      },
      onReadState: (member, read) => {
        const started = assertDefined(this.#reads.get(read.requestId), "the read was requested");
        assert(started.member === member.id, "a read completes on the member that started it");
        assert(read.logIndex >= started.commitAtStart, "a read sees what was committed before it");
        this.completedReads.push({ ...read, member: member.id });
      },
      onEvent: (member, event) => this.events.push({ member: member.id, event }),
    };
  }
}
