/**
 * Tests one proposal across leader changes: where and when it is sent, and which error the caller
 * gets. The host is a script; nothing here has a log.
 */
import { describe, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { MasterError } from "../../../../../src/common/base/errors.js";
import type { Proposed, ProposeOptions } from "../../../../../src/master/cluster/control-plane.js";
import {
  forwardTimeoutMs,
  proposalRetryMs,
  waitingProposalsMax,
} from "../../../../../src/master/cluster/limits.js";
import {
  Proposals,
  type TaggedProposal,
  type KnownLeader,
  type ProposalRoute,
} from "../../../../../src/master/cluster/raft-backend/replica/proposals.js";
import type { ForwardResult } from "../../../../../src/master/peers/types.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

const applied = { ok: true, indexUuid: "", items: [] } as const;
const notLeader: ForwardResult = { accepted: false, code: "not_leader", message: "no" };
const full: ForwardResult = { accepted: false, code: "overloaded", message: "full" };
const taken: ForwardResult = { accepted: true };

interface Forwarded {
  readonly offer: TaggedProposal;
  answer(result: ForwardResult): void;
  lose(): void;
}

class Host implements ProposalRoute {
  readonly clock: VirtualClock = new VirtualClock();
  readonly proposals: Proposals = new Proposals(this.clock);
  readonly forwards: Forwarded[] = [];
  readonly appends: TaggedProposal[] = [];
  /** Set: every forward is answered with it at once. */
  always: ForwardResult | undefined;
  #target: KnownLeader | undefined;

  constructor() {
    this.proposals.open(this);
  }

  leader(): KnownLeader | undefined {
    return this.#target;
  }

  append(offer: TaggedProposal): ForwardResult {
    this.appends.push(offer);
    return taken;
  }

  forward(offer: TaggedProposal): Promise<ForwardResult> {
    if (this.always !== undefined) return Promise.resolve(this.always);
    return new Promise((resolve, reject) => {
      this.forwards.push({
        offer,
        answer: resolve,
        lose: () => {
          reject(new MasterError("leader_lost", "lost"));
        },
      });
    });
  }

  tagOf(sequence: number): TaggedProposal["tag"] {
    return { member: 1, boot: 2, sequence };
  }

  /** Another leader is known, or none. */
  async lead(target: KnownLeader | undefined): Promise<void> {
    this.#target = target;
    this.proposals.onLeaderChange();
    await turn();
  }

  /** Time passes in small steps, with everything that follows from each. */
  async pass(ms: number): Promise<void> {
    for (let n = 0; n < ms; n += 5) {
      this.clock.advanceSync(Math.min(5, ms - n));
      await turn();
    }
  }

  get last(): Forwarded {
    return assertDefined(this.forwards.at(-1), "something was forwarded");
  }
}

async function turn(): Promise<void> {
  await new Promise((resolve) => {
    setImmediate(resolve);
  });
}

async function start(
  target: KnownLeader | undefined,
  options: Partial<ProposeOptions> = {},
): Promise<{ readonly host: Host; readonly outcome: Promise<Proposed | string> }> {
  const host = new Host();
  await host.lead(target);
  const call = host.proposals.propose(new Uint8Array([1]), {
    deadlineMs: 8000,
    origin: "test",
    ...options,
  });
  const outcome = call.catch((thrown: unknown) => MasterError.from(thrown).code);
  await turn();
  return { host, outcome };
}

const other = (epoch: number): KnownLeader => ({ epoch, isSelf: false });
const self = (epoch: number): KnownLeader => ({ epoch, isSelf: true });

describe("a proposal", () => {
  it("waits until there is a leader, and is then sent only once", async () => {
    const { host, outcome } = await start(undefined);
    expect(host.forwards).toEqual([]);
    await host.lead(other(3));
    host.last.answer(taken);
    await host.pass(1000);
    expect(host.forwards).toHaveLength(1);
    expect(host.last.offer).toMatchObject({ epoch: 3, origin: "test" });
    host.proposals.onApplied(host.last.offer.tag, 7, applied);
    expect(await outcome).toEqual({ version: 7, result: applied });
    expect(host.proposals.waitingCount).toBe(0);
  });

  it("succeeds once the follower applies it, even without the leader's reply", async () => {
    const { host, outcome } = await start(other(3));
    host.proposals.onApplied(host.last.offer.tag, 7, applied);
    host.last.lose();
    expect(await outcome).toMatchObject({ version: 7 });
    expect(host.forwards).toHaveLength(1);
  });

  it("is sent again after a pause if the receiver is not the leader", async () => {
    const { host, outcome } = await start(other(3));
    host.last.answer(notLeader);
    await host.pass(proposalRetryMs - 5);
    expect(host.forwards).toHaveLength(1);
    await host.lead(other(4));
    await host.pass(10);
    expect(host.forwards).toHaveLength(2);
    host.last.answer(taken);
    await turn();
    host.proposals.onApplied(host.last.offer.tag, 9, applied);
    expect(await outcome).toMatchObject({ version: 9 });
  });

  it("fails at once if the leader is overloaded", async () => {
    const { host, outcome } = await start(other(3));
    host.last.answer(full);
    expect(await outcome).toBe("overloaded");
  });
});

describe("proposal retries", () => {
  it("a follower waits for a new leader's first entry before resending an accepted proposal", async () => {
    const { host, outcome } = await start(other(3));
    host.last.answer(taken);
    await host.lead(undefined);
    await host.lead(other(4));
    await host.pass(500);
    expect(host.forwards).toHaveLength(1);
    host.proposals.onEpochApplied(4);
    await turn();
    expect(host.forwards).toHaveLength(2);
    expect(host.last.offer.epoch).toBe(4);
    host.last.answer(taken);
    await turn();
    host.proposals.onApplied(host.last.offer.tag, 5, applied);
    expect(await outcome).toMatchObject({ version: 5 });
  });

  it("a follower does not resend a proposal that is in the new leader's log", async () => {
    const { host, outcome } = await start(other(3));
    host.last.answer(taken);
    await host.lead(other(4));
    host.proposals.onApplied(host.last.offer.tag, 5, applied);
    host.proposals.onEpochApplied(4);
    expect(await outcome).toMatchObject({ version: 5 });
    expect(host.forwards).toHaveLength(1);
  });

  it("a follower resends a proposal with the same deduplication tag if the reply was lost", async () => {
    const { host, outcome } = await start(other(3));
    host.last.lose();
    await host.pass(proposalRetryMs + 5);
    expect(host.forwards).toHaveLength(2);
    expect(host.forwards[1]?.offer.tag).toEqual(host.forwards[0]?.offer.tag);
    host.last.answer(taken);
    await host.pass(200);
    expect(host.forwards).toHaveLength(2);
    host.proposals.onApplied(host.last.offer.tag, 5, applied);
    expect(await outcome).toMatchObject({ version: 5 });
  });

  it("a follower waits for a new leader's first entry before resending an unanswered proposal", async () => {
    const { host, outcome } = await start(other(3));
    host.last.lose();
    await host.lead(other(4));
    await host.pass(300);
    expect(host.forwards).toHaveLength(1);
    host.proposals.onEpochApplied(3);
    await host.pass(50);
    expect(host.forwards).toHaveLength(1);
    host.proposals.onEpochApplied(4);
    await host.pass(5);
    expect(host.forwards).toHaveLength(2);
    host.proposals.onApplied(host.last.offer.tag, 5, applied);
    expect(await outcome).toMatchObject({ version: 5 });
  });

  it("an unanswered proposal fails with the error leader_lost if no retry succeeds", async () => {
    const { host, outcome } = await start(other(3), { deadlineMs: 1000 });
    host.last.lose();
    await host.pass(proposalRetryMs + 5);
    host.last.answer(full);
    await host.pass(proposalRetryMs + 5);
    host.last.answer(notLeader);
    await host.pass(1000);
    expect(await outcome).toBe("leader_lost");
  });

  it("a follower fails an accepted proposal instead of retrying after it installs a snapshot", async () => {
    const { host, outcome } = await start(other(3));
    host.last.answer(taken);
    await turn();
    host.proposals.onSnapshotInstalled();
    expect(await outcome).toBe("leader_lost");
  });

  it("a member keeps its unsent proposals when it installs a snapshot", async () => {
    const { host, outcome } = await start(undefined);
    host.proposals.onSnapshotInstalled();
    await host.lead(self(4));
    host.proposals.onApplied(assertDefined(host.appends[0], "an offer").tag, 2, applied);
    expect(await outcome).toMatchObject({ version: 2 });
  });
});

describe("a proposal with a deadline", () => {
  it.each<[string, KnownLeader | undefined, ForwardResult | undefined, string]>([
    ["no_leader if there is no leader", undefined, undefined, "no_leader"],
    ["no_leader if every attempt is refused", other(3), notLeader, "no_leader"],
    ["leader_lost if it was accepted but not applied", other(3), taken, "leader_lost"],
  ])("fails at the deadline with %s", async (_, target, result, code) => {
    const { host, outcome } = await start(undefined, { deadlineMs: 300 });
    host.always = result;
    await host.lead(target);
    await host.pass(300);
    expect(await outcome).toBe(code);
  });

  it("fails at the deadline although the forwarded request still hangs", async () => {
    const { host, outcome } = await start(other(3), { deadlineMs: 100 });
    expect(forwardTimeoutMs).toBeGreaterThan(100);
    await host.pass(110);
    expect(await outcome).toBe("leader_lost");
    host.last.answer(taken);
    await turn();
  });

  it("is resent to the new leader without waiting for the old leader's reply", async () => {
    const { host, outcome } = await start(other(3));
    await host.lead(other(4));
    host.proposals.onEpochApplied(4);
    await turn();
    expect(host.forwards).toHaveLength(2);
    host.proposals.onApplied(host.last.offer.tag, 5, applied);
    expect(await outcome).toMatchObject({ version: 5 });
  });

  it("fails at the deadline with no_leader, not leader_lost, if it is known to be uncommitted", async () => {
    const { host, outcome } = await start(other(3), { deadlineMs: 100 });
    host.last.answer(taken);
    await host.lead(undefined);
    host.proposals.onEpochApplied(4);
    await host.pass(110);
    expect(await outcome).toBe("no_leader");
  });

  it("is not started if its caller has already cancelled", async () => {
    const { host, outcome } = await start(self(1), { signal: AbortSignal.abort() });
    expect(await outcome).toBe("no_leader");
    expect(host.appends).toEqual([]);
  });
});

describe("a proposal that is valid for only one Raft term", () => {
  it.each<[string, KnownLeader | undefined]>([
    ["there is no leader", undefined],
    ["another member is the leader", other(3)],
    ["a later term has begun, even under the same leader", self(4)],
  ])("is refused at once when %s", async (_, target) => {
    const { host, outcome } = await start(target, { epoch: 3 });
    expect(await outcome).toBe("not_leader");
    expect([...host.forwards, ...host.appends]).toEqual([]);
  });

  it("is not forwarded to the next leader", async () => {
    const { host, outcome } = await start(self(3), { epoch: 3 });
    expect(host.appends).toHaveLength(1);
    await host.lead(other(4));
    host.proposals.onEpochApplied(4);
    expect(await outcome).toBe("not_leader");
    expect(host.forwards).toEqual([]);
  });
});

describe("pending proposals", () => {
  it("all fail when their member stops, even if the proposal queue is full", async () => {
    const host = new Host();
    const ask = (): Promise<string> =>
      host.proposals.propose(new Uint8Array(), { deadlineMs: undefined, origin: "t" }).then(
        () => "none",
        (thrown: unknown) => MasterError.from(thrown).code,
      );
    await host.lead(other(3));
    const offered = ask();
    await turn();
    await host.lead(undefined);
    const rest = Array.from({ length: waitingProposalsMax - 1 }, ask);
    await turn();
    expect(await ask()).toBe("overloaded");
    host.proposals.stop();
    expect(await offered).toBe("leader_lost");
    expect(new Set(await Promise.all(rest))).toEqual(new Set(["stopping"]));
    expect(await ask()).toBe("stopping");
  });
});
