/** Members join, become voters, are replaced and leave while the cluster works. */
import { afterEach, describe, expect, it } from "vitest";

import { FatalError } from "../../../../../src/common/base/errors.js";
import type {
  MemberOperation,
  MemberOutcome,
  MembersView,
} from "../../../../../src/master/cluster/member.js";
import { codeOf } from "../../../../integration/contract/control-plane.suite.js";
import { SimCluster, type SimClusterOptions } from "../../../../support/cluster/sim-cluster.js";
import { indexCreate } from "../../../../support/state/commands.js";

const call = { budgetMs: 20_000 } as const;
const caller = { origin: "test", budgetMs: 8000 } as const;
const often = { entriesCount: 20, logBytes: 2 ** 30, trailingEntries: 5 };

let cluster: SimCluster | undefined;

afterEach(async () => {
  const last = cluster;
  cluster = undefined;
  await last?.close();
});

async function formed(options: Partial<SimClusterOptions> = {}): Promise<SimCluster> {
  cluster = await SimCluster.formed({ size: 3, ...options });
  return cluster;
}

function administer(
  members: SimCluster,
  at: number,
  operation: MemberOperation,
): Promise<MemberOutcome> {
  return members.settle(members.admin(at).administer(operation, call));
}

function list(members: SimCluster, at: number): Promise<MembersView> {
  return members.settle(members.admin(at).members(call));
}

/** Node ids with "*" for voters, in order. */
function shortly({ members }: MembersView): string[] {
  return members
    .map(({ nodeId, suffrage }) => (suffrage === "voter" ? `${nodeId}*` : nodeId))
    .sort();
}

async function messageOf(outcome: Promise<unknown>): Promise<string> {
  return outcome.then(
    () => "none",
    (thrown: unknown) => (thrown instanceof Error ? thrown.message : String(thrown)),
  );
}

/** Starts a member at `at`, adds it, and waits until it votes. */
async function grow(members: SimCluster, at: number, ask = 0): Promise<void> {
  await members.startJoining(at);
  const peerAddress = members.addressOf(at);
  await administer(members, ask, { kind: "add", peerAddress, suffrage: "voter" });
  await members.settle(members.joined(at));
  await becomesVoter(members, at);
}

async function becomesVoter(members: SimCluster, at: number): Promise<void> {
  const id = members.idOf(at);
  await members.until("it votes", () => votersAt(members, at).includes(id));
}

function votersAt(members: SimCluster, at: number): readonly number[] {
  const known = members.transport(at).handlers.describe().members;
  return known.filter((one) => one.suffrage === "voter").map((one) => one.memberId);
}

describe("a member that joins", () => {
  it("becomes a voter only after it has kept up with the log for 5 s", async () => {
    const members = await formed();
    const leader = await members.leader();
    await members.settle(members.plane(leader).propose(indexCreate("before"), caller));
    await members.startJoining(3);
    const follower = members.others(leader)[0] ?? 0;
    const peerAddress = members.addressOf(3);
    const outcome = await administer(members, follower, {
      kind: "add",
      peerAddress,
      suffrage: "voter",
    });
    expect(shortly(outcome.after)).toEqual(["m1*", "m2*", "m3*", "m4"]);
    const addedMs = members.clock.monotonicMs();
    await members.settle(members.joined(3));
    await members.until("it has applied all", () => {
      const { state } = members.plane(3).local();
      return state.version === members.plane(leader).local().state.version;
    });
    expect(outcome.memberId).toBe(members.idOf(3));
    await becomesVoter(members, 3);
    expect(members.clock.monotonicMs() - addedMs).toBeGreaterThanOrEqual(5000);
    expect(shortly(await list(members, 3))).toEqual(["m1*", "m2*", "m3*", "m4*"]);
    const written = await members.settle(members.plane(3).propose(indexCreate("after"), caller));
    expect(written.result.ok).toBe(true);
    await members.waitForAgreement([0, 1, 2, 3]);
  });

  it("stays a learner until an operator promotes it, if it was added as a learner", async () => {
    const members = await formed();
    await members.startJoining(3);
    const peerAddress = members.addressOf(3);
    await administer(members, 0, { kind: "add", peerAddress, suffrage: "learner" });
    await members.settle(members.joined(3));
    await members.pass(8000);
    expect(shortly(await list(members, 1))).toEqual(["m1*", "m2*", "m3*", "m4"]);
    const memberId = members.idOf(3);
    const { after } = await administer(members, 2, { kind: "promote", memberId });
    expect(after.members.find((one) => one.memberId === memberId)?.promotes).toBe(true);
    await becomesVoter(members, 3);
    const again = administer(members, 1, { kind: "promote", memberId });
    expect(await messageOf(again)).toBe("m4 is already a voter");
  });

  it("does not become a voter until it has disk space for the log", async () => {
    const members = await formed();
    members.freeBytes.set(3, 1000);
    await members.startJoining(3);
    const leader = await members.leader();
    const old = members.others(leader)[0] ?? 0;
    const peerAddress = members.addressOf(3);
    const memberId = members.idOf(old);
    await administer(members, leader, { kind: "replace", memberId, peerAddress });
    await members.pass(15_000);
    const short = shortly(await list(members, leader));
    expect(short).toEqual(["m1*", "m2*", "m3*", "m4"]);
    members.freeBytes.delete(3);
    await endsRemoved(members, old);
    await becomesVoter(members, 3);
  });

  it("cannot be promoted to voter while it is unreachable", async () => {
    const members = await formed();
    await members.startJoining(3);
    const peerAddress = members.addressOf(3);
    await administer(members, 0, { kind: "add", peerAddress, suffrage: "learner" });
    await members.settle(members.joined(3));
    await members.pass(500);
    const memberId = members.idOf(3);
    await members.stop(3);
    await members.pass(1500);
    const call = administer(members, 0, { kind: "promote", memberId });
    expect(await messageOf(call)).toBe("m4 cannot be promoted: it is not reachable");
  });

  it("is logged by every member, with the address of the client that added it", async () => {
    const members = await formed();
    await members.startJoining(3);
    const follower = members.others(await members.leader())[0] ?? 0;
    const add = { kind: "add", peerAddress: members.addressOf(3), suffrage: "voter" } as const;
    const options = { ...call, origin: "10.0.0.99:5555" };
    await members.settle(members.admin(follower).administer(add, options));
    const applied = (): string[] =>
      members.logFields
        .filter((fields) => fields["event"] === "members-applied")
        .map((fields) => `${String(fields["what"])}: ${String(fields["origin"])}`);
    await members.until("all have applied the promotion", () => applied().length === 8);
    expect(new Set(applied())).toEqual(
      new Set(["adding m4: 10.0.0.99:5555", "promoting m4: leader"]),
    );
  });

  it("receives a snapshot that includes the member list if the log was compacted", async () => {
    const members = await formed({ snapshot: often });
    await write(members, 100);
    await grow(members, 3);
    await write(members, 60);
    await members.startJoining(4);
    const peerAddress = members.addressOf(4);
    const fetched = members.network.snapshotFetchCount;
    await administer(members, 2, { kind: "add", peerAddress, suffrage: "voter" });
    await members.settle(members.joined(4));
    await becomesVoter(members, 4);
    expect(members.network.snapshotFetchCount).toBeGreaterThan(fetched);
    await members.waitForAgreement([0, 1, 2, 3, 4]);
    expect(shortly(await list(members, 4))).toEqual(["m1*", "m2*", "m3*", "m4*", "m5*"]);
  });

  it("becomes a voter even if it restarts after each step of joining", async () => {
    const members = await formed();
    const peerAddress = members.addressOf(3);
    const again = async (): Promise<void> => {
      await members.stop(3);
      await members.startJoining(3);
    };
    await members.startJoining(3);
    const id = members.idOf(3);
    await again();
    expect(members.idOf(3)).toBe(id);
    await administer(members, 0, { kind: "add", peerAddress, suffrage: "voter" });
    await again();
    await members.settle(members.joined(3));
    await again();
    await members.settle(members.joined(3));
    await members.pass(3000);
    await again();
    await members.settle(members.joined(3));
    await becomesVoter(members, 3);
    await again();
    await members.settle(members.joined(3));
    await members.waitForAgreement([0, 1, 2, 3]);
  });

  it("is rejected if its name or address is already in use", async () => {
    const members = await formed();
    const refusalOf = (at: number, peerAddress = members.addressOf(at)): Promise<string> =>
      messageOf(administer(members, 0, { kind: "add", peerAddress, suffrage: "voter" }));
    expect(await refusalOf(9)).toContain("no member responds at 10.0.0.10:9300");
    expect(await refusalOf(1)).toContain("m2 at 10.0.0.2:9300 is already a member");
    await members.startJoining(3, { nodeId: "m2" });
    expect(await refusalOf(3)).toContain("the member at 10.0.0.2:9300 already has node ID m2");
    await members.stop(3);
    members.wipe(3);
    await members.restart(4, { peers: [members.addressOf(4), "10.0.0.77:9300"] });
    expect(await refusalOf(4)).toContain("is not waiting to join: start it with --join");
    await grow(members, 3);
    expect(await refusalOf(3)).toContain("is already a member");
  });
});

/** Creates indices, one after the other. */
async function write(members: SimCluster, count: number, at = 0): Promise<void> {
  for (let n = 0; n < count; n += 1) {
    const name = `i-${String(members.clock.monotonicMs())}-${String(n)}`;
    await members.settle(members.plane(at).propose(indexCreate(name), caller));
  }
}

/** Callers that write all the time, each through one member. */
class MemberWriters {
  readonly failures: string[] = [];
  writtenCount = 0;
  readonly #loops: Promise<void>[] = [];
  #going = true;

  constructor(members: SimCluster, through: readonly number[]) {
    for (const [writer, at] of through.entries()) {
      const plane = members.plane(at);
      const loop = async (): Promise<void> => {
        for (let n = 0; this.#going; n += 1) {
          const name = `w-${String(writer)}-${String(n)}`;
          const { result } = await plane.propose(indexCreate(name), caller);
          this.writtenCount += 1;
          if (!result.ok) this.failures.push(`${name}: rejected`);
          await new Promise((resolve) => {
            members.clock.after(20, () => {
              resolve(true);
            });
          });
        }
      };
      const note = (thrown: unknown): void => {
        this.failures.push(String(thrown));
      };
      this.#loops.push(loop().catch(note));
    }
  }

  async stop(members: SimCluster): Promise<void> {
    this.#going = false;
    await members.settle(Promise.all(this.#loops));
  }
}

/** Stops the removed member once it has been ordered to exit with status 79. */
async function endsRemoved(members: SimCluster, at: number): Promise<void> {
  await members.until("it ends", () => members.fatal.length > 0);
  const [ended, ...more] = members.takeFatal();
  expect(more).toEqual([]);
  expect(ended instanceof FatalError ? ended.exit : ended).toBe(79);
  expect(String(ended)).toContain(`member m${String(at + 1)} `);
  expect(String(ended)).toContain("start it with --join");
  await members.stop(at);
}

describe("a cluster", () => {
  it("grows from three members to five and shrinks to three", async () => {
    const members = await formed();
    const writers = new MemberWriters(members, [0, 1, 2]);
    await grow(members, 3, 1);
    await grow(members, 4, 3);
    expect(shortly(await list(members, 4))).toEqual(["m1*", "m2*", "m3*", "m4*", "m5*"]);
    const leader = await members.leader([0, 1, 2, 3, 4]);
    const leaves = [3, 4].map((at) => (at === leader ? 0 : at));
    expect(writers.failures).toEqual([]);
    await writers.stop(members);
    for (const at of leaves) {
      await administer(members, leader, { kind: "remove", memberId: members.idOf(at) });
      await endsRemoved(members, at);
    }
    const rest = [0, 1, 2, 3, 4].filter((at) => !leaves.includes(at));
    const view = await list(members, rest[0] ?? 0);
    expect(view.members).toHaveLength(3);
    expect(view.removed).toHaveLength(2);
    await write(members, 5, rest[0]);
    await members.waitForAgreement(rest);
  });

  it("still works if it grows from one member to three and then removes the first", async () => {
    const members = await formed({ size: 1 });
    await write(members, 5);
    await grow(members, 1);
    await grow(members, 2, 1);
    await administer(members, 2, { kind: "remove", memberId: members.idOf(0) });
    await endsRemoved(members, 0);
    await members.leader([1, 2]);
    await write(members, 5, 1);
    await members.waitForAgreement([1, 2]);
    const only = administer(members, 1, { kind: "remove", memberId: members.idOf(2) });
    await only;
    await endsRemoved(members, 2);
    const { message, code } = await failureOf(
      administer(members, 1, { kind: "remove", memberId: members.idOf(1) }),
    );
    expect(code).toBe("wrong_state");
    expect(message).toContain("m2 is the only voter");
    await write(members, 2, 1);
  });

  it("cannot grow while its only member has a loopback address", async () => {
    cluster = SimCluster.create({ size: 1 });
    const members = cluster;
    await members.restart(0, { peerAddress: "127.0.0.1:9300" });
    await members.leader();
    await members.startJoining(1);
    const add = { kind: "add", peerAddress: members.addressOf(1), suffrage: "voter" } as const;
    const { code, message } = await failureOf(administer(members, 0, add));
    expect(code).toBe("wrong_state");
    expect(message).toContain("m1 is recorded at 127.0.0.1:9300");
    await members.stop(0);
    await members.restart(0);
    await members.leader();
    // The leader corrects its own address, and rejects other changes meanwhile.
    await members.pass(1000);
    await write(members, 1);
    const memberId = members.idOf(0);
    const moved = { kind: "update", memberId, peerAddress: members.addressOf(0) } as const;
    expect((await administer(members, 0, moved)).memberId).toBe(memberId);
    await administer(members, 0, add);
    await members.until("it votes", () => votersAt(members, 0).length === 2);
    await write(members, 5, 1);
  });

  it("reconnects to a member that moved to another address", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [moved = 0, other = 0] = members.others(leader);
    await members.stop(moved);
    await members.restart(moved, { peerAddress: "10.0.0.77:9300" });
    const memberId = members.idOf(moved);
    const update = { kind: "update", memberId, peerAddress: "10.0.0.77:9300" } as const;
    const wrong = { ...update, peerAddress: members.addressOf(other) };
    expect((await failureOf(administer(members, other, wrong))).code).toBe("invalid_argument");
    await administer(members, other, update);
    // Its vote is needed now.
    await members.stop(other);
    await write(members, 5, leader);
    await members.waitForAgreement([leader, moved]);
  });

  it("replaces a member during writes, and no write fails", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [old = 0, other = 0] = members.others(leader);
    const writers = new MemberWriters(members, [leader, leader, other, other]);
    await members.startJoining(3);
    const memberId = members.idOf(old);
    const peerAddress = members.addressOf(3);
    const outcome = await administer(members, other, { kind: "replace", memberId, peerAddress });
    expect(outcome.memberId).toBe(members.idOf(3));
    expect(outcome.after.members).toHaveLength(4);
    await endsRemoved(members, old);
    await members.pass(500);
    await writers.stop(members);
    expect(writers.failures).toEqual([]);
    expect(writers.writtenCount).toBeGreaterThan(50);
    await members.waitForAgreement([leader, other, 3]);
    const view = await list(members, 3);
    expect(view.removed).toEqual([memberId]);
    expect(view.isJoint).toBe(false);
    expect(view.members.map((one) => one.replaces)).toEqual([0, 0, 0]);
  });

  it("replaces a dead member with a new one that has the same name and address", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [old = 0, other = 0] = members.others(leader);
    const memberId = members.idOf(old);
    await members.stop(old);
    members.wipe(old);
    await members.startJoining(old);
    expect(members.idOf(old)).not.toBe(memberId);
    const peerAddress = members.addressOf(old);
    await administer(members, other, { kind: "replace", memberId, peerAddress });
    await members.settle(members.joined(old));
    await becomesVoter(members, old);
    await members.until("the old one is gone", () =>
      members.transport(leader).handlers.describe().removed.includes(memberId),
    );
    await members.stop(other);
    await members.leader([leader, old]);
    await write(members, 3, old);
  });

  it("replaces its leader during writes, and no write fails", async () => {
    const members = await formed();
    const old = await members.leader();
    const rest = members.others(old);
    const writers = new MemberWriters(members, rest);
    await members.startJoining(3);
    const memberId = members.idOf(old);
    const peerAddress = members.addressOf(3);
    await administer(members, old, { kind: "replace", memberId, peerAddress });
    await endsRemoved(members, old);
    await members.leader([...rest, 3]);
    await writers.stop(members);
    expect(writers.failures).toEqual([]);
    await members.waitForAgreement([...rest, 3]);
  });

  it("accepts a request to remove the leader through a follower", async () => {
    const members = await formed();
    const old = await members.leader();
    const [at = 0, third = 0] = members.others(old);
    const { after } = await administer(members, at, {
      kind: "remove",
      memberId: members.idOf(old),
    });
    expect(after.members).toHaveLength(2);
    await endsRemoved(members, old);
    await members.leader([at, third]);
    await write(members, 3, at);
    await members.waitForAgreement([at, third]);
  });

  it("transfers leadership to the named member, or to any member if none is named", async () => {
    const members = await formed();
    const old = await members.leader();
    const [at = 0] = members.others(old);
    const to = members.idOf(at);
    const given = await administer(members, at, { kind: "transfer", memberId: to });
    expect(given.memberId).toBe(to);
    expect(await members.leader()).toBe(at);
    await administer(members, old, { kind: "transfer", memberId: to });
    expect(await members.leader()).toBe(at);
    await administer(members, old, { kind: "transfer", memberId: 0 });
    expect(await members.leader()).not.toBe(at);
    const nobody = await failureOf(administer(members, 0, { kind: "transfer", memberId: 4711 }));
    expect(nobody).toEqual({ code: "node_not_found", message: "there is no member 4711" });
  });

  it("fails a leadership transfer if a member other than the target becomes leader", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [to = 0, other = 0] = members.others(leader);
    const admin = members.admin(leader);
    members.isolate(to);
    const handing = failureOf(admin.administer(transferTo(members, to), call));
    await members.pass(10);
    await members.settle(admin.administer(transferTo(members, other), call));
    expect(await members.settle(handing)).toEqual({
      code: "wrong_state",
      message: `m${String(other + 1)} became the leader instead of m${String(to + 1)}`,
    });
  });

  it("remembers its current and removed members after a full restart", async () => {
    const members = await formed();
    await grow(members, 3);
    const leader = await members.leader([0, 1, 2, 3]);
    const gone = leader === 0 ? 1 : 0;
    await administer(members, leader, { kind: "remove", memberId: members.idOf(gone) });
    await endsRemoved(members, gone);
    const rest = [0, 1, 2, 3].filter((at) => at !== gone);
    const before = await list(members, leader);
    for (const at of rest) await members.stop(at);
    for (const at of rest) await members.restart(at);
    for (const at of rest) await members.settle(members.joined(at));
    await members.leader(rest);
    const after = await list(members, leader);
    expect(shortly(after)).toEqual(shortly(before));
    expect(after.removed).toEqual(before.removed);
    await write(members, 3, leader);
    await members.waitForAgreement(rest);
  });
});

describe("a member that was removed", () => {
  it("exits as soon as another member confirms the removal", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [gone = 0, other = 0] = members.others(leader);
    const memberId = members.idOf(gone);
    await administer(members, leader, { kind: "remove", memberId });
    await endsRemoved(members, gone);
    // It knows this locally, but only a peer can confirm that its vote is no longer needed.
    await members.restart(gone);
    members.isolate(gone);
    await members.settle(members.joined(gone));
    await members.pass(5000);
    expect(members.takeFatal()).toEqual([]);
    members.network.heal();
    await endsRemoved(members, gone);
    // An older copy of its directory would not know, so a peer informs it.
    members.wipe(gone);
    await members.startJoining(gone);
    expect(members.idOf(gone)).not.toBe(memberId);
    const peerAddress = members.addressOf(gone);
    await administer(members, other, { kind: "add", peerAddress, suffrage: "voter" });
    await members.settle(members.joined(gone));
    await becomesVoter(members, gone);
    const again = await failureOf(administer(members, other, { kind: "remove", memberId }));
    expect(again.message).toBe(`member ${String(memberId)} was already removed`);
  });

  it("exits without causing an election if it restarts unaware of its removal", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [gone = 0, other = 0] = members.others(leader);
    const memberId = members.idOf(gone);
    await members.stop(gone);
    await administer(members, other, { kind: "remove", memberId });
    await write(members, 3, other);
    const { term } = members.status(leader);
    await members.restart(gone);
    await members.settle(members.joined(gone));
    await endsRemoved(members, gone);
    expect(members.status(leader)).toMatchObject({ role: "leader", term });
  });

  it("cannot rejoin with its old member ID, even with --join", async () => {
    const members = await formed();
    await members.startJoining(3);
    const peerAddress = members.addressOf(3);
    const memberId = members.idOf(3);
    await administer(members, 0, { kind: "add", peerAddress, suffrage: "voter" });
    await administer(members, 0, { kind: "remove", memberId });
    // It had not recorded anything yet, and finds its id among the removed ones.
    await expect(members.settle(members.joined(3))).rejects.toMatchObject({ exit: 79 });
  });
});

describe("a membership change", () => {
  it("is reported as having an unknown result if it times out", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [gone = 0, asked = 0] = members.others(leader);
    members.pause(leader);
    const operation = { kind: "remove", memberId: members.idOf(gone) } as const;
    const removing = failureOf(members.admin(asked).administer(operation, { budgetMs: 300 }));
    expect(await members.settle(removing)).toEqual({
      code: "deadline",
      message: "the result is unknown: check the member list",
    });
    members.resume(leader);
    await endsRemoved(members, gone);
  });

  it("is refused if the reachable voters would no longer form a quorum", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [dead = 0, other = 0] = members.others(leader);
    const byId = [leader, dead].sort((a, b) => members.idOf(a) - members.idOf(b));
    await members.stop(dead);
    await members.pass(1500);
    const failure = await failureOf(
      administer(members, other, { kind: "remove", memberId: members.idOf(other) }),
    );
    const names = byId.map((at) => `m${String(at + 1)}`).join(", ");
    expect(failure.code).toBe("wrong_state");
    expect(failure.message).toBe(
      `removing m${String(other + 1)} leaves the voters ${names}: 2 of 2 are required, ` +
        `only m${String(leader + 1)} is reachable`,
    );
    await write(members, 2, other);
  });

  it("is refused if the new quorum needs a member that has just disconnected", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [dead = 0, other = 0] = members.others(leader);
    await members.stop(dead);
    const failure = await failureOf(
      administer(members, other, { kind: "remove", memberId: members.idOf(other) }),
    );
    expect(failure.code).toBe("wrong_state");
    expect(failure.message).toContain(`only m${String(leader + 1)} is reachable`);
  });

  it("is refused while another change is running", async () => {
    const members = await formed();
    await members.startJoining(3);
    await members.startJoining(4);
    const leader = await members.leader();
    const admin = members.admin(leader);
    const both = [3, 4].map((at) =>
      failureOf(
        admin.administer(
          { kind: "add", peerAddress: members.addressOf(at), suffrage: "learner" },
          call,
        ),
      ),
    );
    const outcomes = await members.settle(Promise.all(both));
    expect(outcomes.map(({ code }) => code)).toEqual(["none", "wrong_state"]);
    expect(outcomes[1]?.message).toContain("another change of the members is running");
  });

  it("survives a change of leader at any moment", async () => {
    for (let delayMs = 0; delayMs <= 12; delayMs += 3) {
      const members = await formed({ seed: delayMs + 1 });
      const leader = await members.leader();
      const [at = 0, third = 0] = members.others(leader);
      await members.startJoining(3);
      const adding = members
        .admin(at)
        .administer(
          { kind: "add", peerAddress: members.addressOf(3), suffrage: "voter" },
          { budgetMs: 60_000 },
        );
      await members.pass(delayMs);
      members.isolate(leader);
      const { memberId } = await members.settle(adding);
      expect(memberId).toBe(members.idOf(3));
      members.network.heal();
      await members.settle(members.joined(3));
      await becomesVoter(members, 3);
      const second = await members.leader([0, 1, 2, 3]);
      const asked = second === third ? at : third;
      const operation = { kind: "remove", memberId: members.idOf(3) } as const;
      const removing = members.admin(asked).administer(operation, { budgetMs: 60_000 });
      await members.pass(delayMs);
      if (second !== 3) members.isolate(second);
      await members.settle(removing);
      members.network.heal();
      await endsRemoved(members, 3);
      await members.waitForAgreement();
      await members.close();
      cluster = undefined;
    }
  });

  it("is completed by the next leader if the leader changes during a replacement", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [old = 0, other = 0] = members.others(leader);
    await members.startJoining(3);
    const memberId = members.idOf(old);
    await administer(members, other, {
      kind: "replace",
      memberId,
      peerAddress: members.addressOf(3),
    });
    await members.settle(members.joined(3));
    await members.pass(3000);
    await administer(members, other, { kind: "transfer", memberId: members.idOf(other) });
    await endsRemoved(members, old);
    await members.waitForAgreement([leader, other, 3]);
    expect((await list(members, other)).isJoint).toBe(false);
  });
});

describe("a member that was down", () => {
  it("appears in a new leader's member list with its last known replication lag", async () => {
    const members = await formed();
    await write(members, 30, 0);
    await members.pass(2000);
    const old = await members.leader();
    const memberId = members.idOf(old);
    await members.stop(old);
    const leader = await members.leader(members.others(old));
    const seen = await list(members, leader);
    const away = seen.members.find((one) => one.memberId === memberId);
    expect(away?.lagEntriesCount).toBeLessThan(5);
  });

  it("catches up after its restart, even if all other members were replaced", async () => {
    const members = await formed();
    const away = members.others(await members.leader())[0] ?? 0;
    const others = members.others(away);
    await members.stop(away);
    await grow(members, 3, others[0]);
    await grow(members, 4, others[1]);
    // The leader leaves first, so that a newcomer leads when the others have left.
    for (const at of others) {
      const ask = 3;
      await administer(members, ask, { kind: "remove", memberId: members.idOf(at) });
      await endsRemoved(members, at);
    }
    await members.restart(away);
    await members.settle(members.joined(away));
    await write(members, 5, 3);
    await members.waitForAgreement([3, 4, away]);
    await write(members, 5, away);
    expect(shortly(await list(members, away))).toHaveLength(3);
  });
});

function transferTo(members: SimCluster, to: number): MemberOperation {
  return { kind: "transfer", memberId: members.idOf(to) };
}

async function failureOf(
  outcome: Promise<unknown>,
): Promise<{ readonly code: string; readonly message: string }> {
  return { code: await codeOf(outcome), message: await messageOf(outcome) };
}
