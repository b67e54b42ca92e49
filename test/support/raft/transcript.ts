/**
 * Runs a Raft scenario from a text file, the transcript. A line is a command (`>`), a comment (`#`)
 * or expected output. After each command, every member persists and applies its entries, unless the
 * command `slow` has paused its disk. Messages stay in flight until a command delivers or drops
 * them. In the output, `5/2` means log index 5 and term 2.
 */
import { assert, assertDefined } from "../../../src/common/base/assert.js";
import { isJoint } from "../../../src/master/raft/membership.js";
import type {
  Entry,
  MemberId,
  Membership,
  Message,
  RaftConfig,
} from "../../../src/master/raft/types.js";
import { RaftCoreCluster } from "./raft-core-cluster.js";
import type { SimMember } from "./sim-member.js";
import { parseChange } from "./scripted-member.js";

/** Runs one command. `words` are the words after the command's name. */
type CommandHandler = (words: readonly string[]) => void;

const membershipTransitions = ["auto", "jointImplicit", "jointExplicit"] as const;

/** Runs a transcript. Returns its text with the actual output in place of the expected output. */
export function runTranscript(text: string): string {
  const runner = new TranscriptRunner();
  const blocks: string[] = [];
  for (const block of text.split("\n\n")) {
    const lines = block.split("\n").filter((line) => line !== "");
    const inputLines = lines.filter((line) => line.startsWith("#") || line.startsWith(">"));
    const output: string[] = [];
    for (const line of inputLines) {
      output.push(line);
      if (line.startsWith(">")) output.push(...runner.execute(line.slice(1).trim()));
    }
    if (output.length > 0) blocks.push(output.join("\n"));
  }
  return `${blocks.join("\n\n")}\n`;
}

class TranscriptRunner {
  /** A placeholder until the `cluster` command runs. */
  #cluster = new RaftCoreCluster({ voters: [1], seed: 1 });
  /** Members with a slow disk. They neither persist nor apply entries. */
  readonly #slowMembers = new Set<MemberId>();
  #output: string[] = []; // Lines of the current command.
  /** Highest log index printed as "applied", by member. */
  readonly #lastPrintedIndex = new Map<MemberId, number>();
  #printedEventsCount = 0;
  #printedReadsCount = 0;

  /** The commands of a transcript. Members are named by ID, and links like `1->2`. */
  readonly #commands: Readonly<Record<string, CommandHandler>> = {
    cluster: (words) => {
      this.#createCluster(words);
    },
    campaign: ([id]) => {
      this.#member(id).node.stepLocal({ kind: "hup" }); // Starts an election, like etcd's MsgHup.
    },
    tick: ([id, count]) => {
      const members = id === "all" ? this.#cluster.liveMembers : [this.#member(id)];
      for (let ticks = 0; ticks < Number(count ?? 1); ticks += 1) {
        for (const member of members) {
          member.node.tick();
          this.#runPendingWork(member);
        }
      }
    },
    propose: ([id, ...texts]) => {
      const payloads = texts.map((text) => new TextEncoder().encode(text));
      const result = this.#member(id).node.propose(payloads);
      if (!result.ok) this.#print(`refused: ${result.reason}`);
    },
    // Changes the membership. `change 1 auto v4 r2` proposes on member 1: add voter 4, remove 2.
    change: ([id, transitionName, ...steps]) => {
      const transition = membershipTransitions.find((name) => name === transitionName);
      const change = parseChange(steps.join(" "), assertDefined(transition, "a known transition"));
      const result = this.#member(id).node.proposeMembership(change);
      if (!result.ok) this.#print(`refused: ${result.reason}`);
    },
    transfer: ([id, to]) => {
      const { reason } = this.#member(id).node.transferLeadership(Number(to));
      if (reason !== undefined) this.#print(`refused: ${reason}`);
    },
    read: (ids) => {
      for (const id of ids) {
        const requestId = this.#cluster.startRead(Number(id));
        this.#print(requestId === 0 ? "refused" : `read ${String(requestId)}`);
      }
    },
    deliver: ([link]) => {
      this.#deliver(link);
    },
    drop: ([link]) => {
      for (const message of this.#takeInFlight(link)) this.#print(`drop ${showMessage(message)}`);
    },
    repeat: ([link]) => {
      const messages = this.#cluster.inFlight.filter((message) => isOnLink(message, link));
      this.#cluster.inFlight.push(...messages);
    },
    cut: ([a, b]) => {
      this.#cluster.cutLink(Number(a), Number(b));
      this.#cluster.cutLink(Number(b), Number(a));
    },
    heal: () => {
      this.#cluster.healAll();
    },
    slow: ([id]) => this.#slowMembers.add(Number(id)),
    fast: ([id]) => this.#slowMembers.delete(Number(id)),
    crash: ([id]) => {
      this.#member(id).crash(0); // No pending write reaches the disk.
    },
    restart: ([id]) => {
      this.#member(id).restart(0); // No applied entry is lost.
    },
    compact: ([id, keepCount]) => {
      this.#member(id).compact(Number(keepCount ?? 0));
    },
    stabilize: () => {
      for (let round = 0; round < 1000; round += 1) {
        for (const member of this.#cluster.liveMembers) this.#runPendingWork(member);
        if (this.#cluster.inFlight.length === 0) return;
        this.#deliver();
      }
      assert(this.#cluster.inFlight.length === 0, "the members eventually stop sending messages");
    },
    log: (ids) => {
      for (const member of this.#membersOrAll(ids)) this.#printLog(member);
    },
    status: (ids) => {
      for (const member of this.#membersOrAll(ids)) this.#printStatus(member);
    },
  };

  execute(command: string): readonly string[] {
    const [name = "", ...words] = command.split(/\s+/);
    const handler = assertDefined(this.#commands[name], `a known command in "${command}"`);
    this.#output = [];
    handler(words);
    for (const member of this.#cluster.liveMembers) this.#runPendingWork(member);
    this.#printProgress();
    return this.#output;
  }

  /** Creates the cluster from words such as `voters=1,2,3` and `preVote=off`. */
  #createCluster(words: readonly string[]): void {
    const idLists = new Map<string, number[]>();
    const config: Partial<Record<keyof RaftConfig, boolean | number>> = {};
    for (const word of words) {
      const [key = "", value = ""] = word.split("=");
      if (key === "voters" || key === "learners" || key === "joiners") {
        idLists.set(key, value.split(",").map(Number));
      } else {
        const isBoolean = value === "on" || value === "off";
        config[key as keyof RaftConfig] = isBoolean ? value === "on" : Number(value);
      }
    }
    this.#cluster = new RaftCoreCluster({
      voters: idLists.get("voters") ?? [],
      learners: idLists.get("learners") ?? [],
      joiners: idLists.get("joiners") ?? [],
      seed: 7,
      config: config as unknown as Partial<RaftConfig>,
    });
    this.#cluster.onSend = (message): void => {
      this.#print(showMessage(message));
    };
  }

  #member(id: string | undefined): SimMember {
    return this.#cluster.member(Number(id));
  }

  /** Delivers the messages in flight on a link such as `1->2`. The default is all links. */
  #deliver(link?: string): void {
    for (const message of this.#takeInFlight(link)) {
      if (!this.#cluster.deliver(message)) this.#print(`lost ${showMessage(message)}`);
    }
  }

  #printLog(member: SimMember): void {
    const { firstLogIndex, lastLogIndex, commit } = member.node.inspect();
    const positions: string[] = [];
    for (let at = firstLogIndex; at <= lastLogIndex; at += 1) {
      positions.push(`${String(at)}/${String(member.node.termAt(at))}`);
    }
    this.#print(`${String(member.id)}: commit=${String(commit)} log=${positions.join(" ")}`);
  }

  #printStatus(member: SimMember): void {
    const view = member.node.inspect();
    const { term, commit, applied } = view;
    this.#print(
      `${String(member.id)}: ${view.role} leader=${String(view.leader)} ` +
        `${showFields({ term, commit, applied })} ${showMembership(view.membership)}`,
    );
    for (const { member: peer, match, next, state, inflightCount } of view.progress) {
      if (peer !== member.id) {
        this.#print(`   ${String(peer)}: ${state} ${showFields({ match, next, inflightCount })}`);
      }
    }
  }

  #membersOrAll(ids: readonly string[]): readonly SimMember[] {
    return ids.length === 0 ? this.#cluster.liveMembers : ids.map((id) => this.#member(id));
  }

  #takeInFlight(link: string | undefined): readonly Message[] {
    const taken = this.#cluster.inFlight.filter((message) => isOnLink(message, link));
    this.#cluster.inFlight = this.#cluster.inFlight.filter((message) => !isOnLink(message, link));
    return taken;
  }

  #runPendingWork(member: SimMember): void {
    if (!member.isUp) return;
    if (this.#slowMembers.has(member.id)) member.processReadys();
    else member.settle();
    this.#cluster.checker.observe(member);
    this.#printProgress();
  }

  /** Prints the events, completed reads and applied entries that are new since the last call. */
  #printProgress(): void {
    const { events, completedReads } = this.#cluster;
    for (const { member, event } of events.slice(this.#printedEventsCount)) {
      this.#print(`${String(member)}: ${event.event} ${showFields(event.fields)}`);
    }
    this.#printedEventsCount = events.length;
    for (const { member, requestId, logIndex } of completedReads.slice(this.#printedReadsCount)) {
      this.#print(`${String(member)}: read ${String(requestId)} at ${String(logIndex)}`);
    }
    this.#printedReadsCount = completedReads.length;
    for (const member of this.#cluster.liveMembers) this.#printApplied(member);
  }

  #printApplied(member: SimMember): void {
    const lastPrinted = this.#lastPrintedIndex.get(member.id) ?? 0;
    for (let at = lastPrinted + 1; at <= member.applied; at += 1) {
      const entry = member.state.get(at);
      if (entry !== undefined) this.#print(`${String(member.id)}: applied ${showEntry(entry)}`);
    }
    this.#lastPrintedIndex.set(member.id, Math.max(lastPrinted, member.applied));
  }

  #print(line: string): void {
    this.#output.push(line.trimEnd());
  }
}

function isOnLink(message: Message, link: string | undefined): boolean {
  return link === undefined || link === `${String(message.from)}->${String(message.to)}`;
}

function showFields(values: Readonly<Record<string, unknown>>): string {
  return Object.entries(values)
    .map(([key, value]) => `${key}=${String(value)}`)
    .join(" ");
}

function showEntry({ logIndex, term, kind, data }: Entry): string {
  const position = `${String(logIndex)}/${String(term)}`;
  if (kind === "membership") return `${position} (membership)`;
  return data.length === 0 ? position : `${position} ${new TextDecoder().decode(data)}`;
}

function showMembership(membership: Membership): string {
  const { voters, votersOutgoing, learners } = membership;
  const parts = [`voters=${voters.join(",")}`];
  if (isJoint(membership)) parts.push(`outgoing=${votersOutgoing.join(",")}`);
  if (learners.length > 0) parts.push(`learners=${learners.join(",")}`);
  return parts.join(" ");
}

function showMessage(message: Message): string {
  const head = `${String(message.from)}->${String(message.to)} ${message.kind}`;
  // Requests that a follower forwards to the leader have no term, which is encoded as 0.
  const term = message.term === 0 ? "" : ` term=${String(message.term)}`;
  return `${head}${term} ${showBody(message)}`.trimEnd();
}

function showBody(message: Message): string {
  switch (message.kind) {
    case "append": {
      const { prevLogIndex, prevLogTerm, entries, commit } = message;
      const list = entries.map(showEntry).join(", ");
      return `prev=${String(prevLogIndex)}/${String(prevLogTerm)} commit=${String(commit)} [${list}]`;
    }
    case "appendResponse": {
      const { logIndex, reject, hintLogIndex, hintTerm } = message;
      if (!reject) return showFields({ logIndex });
      return `reject ${showFields({ logIndex })} hint=${String(hintLogIndex)}/${String(hintTerm)}`;
    }
    case "vote":
    case "preVote": {
      const last = `last=${String(message.lastLogIndex)}/${String(message.lastLogTerm)}`;
      return message.transfer ? `${last} transfer` : last;
    }
    case "voteResponse":
    case "preVoteResponse":
      return message.reject ? "reject" : "grant";
    default:
      return showOtherBody(message);
  }
}

/** Continues `showBody`, for the kinds other than appends and votes. */
function showOtherBody(
  message: Exclude<
    Message,
    { kind: "append" | "appendResponse" | "vote" | "preVote" | "voteResponse" | "preVoteResponse" }
  >,
): string {
  switch (message.kind) {
    case "heartbeat":
      return showFields({ commit: message.commit, readRound: message.readRound });
    case "heartbeatResponse":
      return showFields({ readRound: message.readRound });
    case "snapshot":
      return `at=${String(message.snapshot.logIndex)}/${String(message.snapshot.term)}`;
    case "readIndex":
      return showFields({ requestId: message.requestId });
    case "readIndexResponse":
      return showFields({ requestId: message.requestId, logIndex: message.logIndex });
    case "timeoutNow":
    case "transferLeader":
      return "";
  }
}
