/** Tests when the leader proposes the steps of lifecycle policies, and what it reports. */
import { describe, expect, it } from "vitest";
import { assertDefined } from "../../../../../src/common/base/assert.js";
import { MasterError } from "../../../../../src/common/base/errors.js";
import type { LeaderLifecycle } from "../../../../../src/master/leader/controller.js";
import { limits } from "../../../../../src/master/leader/lifecycle/limits.js";
import { LeaderFixture } from "../../../../support/data-nodes/leader-fixture.js";
import { indexCreate, tokenSet } from "../../../../support/state/commands.js";
import {
  age,
  chain,
  dayMs,
  deletion,
  documents,
  hourMs,
  moveTo,
  rollover,
  type Stage,
  writerCreate,
} from "../../../../support/state/policy-chain.js";

async function start(stages: Stage[], create = indexCreate("logs-1")): Promise<LeaderFixture> {
  const leader = await LeaderFixture.start({ capable: 2, isUpgraded: true });
  leader.plane.fixture.isThorough = false;
  leader.plane.useClock(leader.clock);
  leader.plane.accept(chain(...stages));
  leader.plane.accept(create);
  await leader.clock.advance(1_000);
  return leader;
}

function lifecycleOf({ controller }: LeaderFixture): LeaderLifecycle {
  return assertDefined(controller.leader().lifecycle(), "the member leads");
}

/** Includes the steps that were rejected or lost. */
function proposedSteps({ plane }: LeaderFixture): string[] {
  return plane.proposals.flatMap(({ command }) =>
    command.kind === "lifecycle.step" ? [command.step.kind] : [],
  );
}

async function skip({ clock }: LeaderFixture, ms: number): Promise<void> {
  clock.wallOffsetMs += ms;
  await clock.advance(200);
}

function fill(leader: LeaderFixture, name: string, count: number): void {
  for (const nodeId of ["n1", "n2"]) {
    leader.node(nodeId).docsOf = ({ indexName }) => (indexName === name ? count : 0);
  }
}

const keepOneDay: Stage[] = [[[], age(dayMs)], deletion];

describe("the leader", () => {
  it("proposes each step once and only when it is due, across leader changes", async () => {
    const leader = await start([[[], age(hourMs)], ...keepOneDay]);
    await skip(leader, hourMs - 5_000);
    expect(proposedSteps(leader)).toEqual([]);
    await skip(leader, 5_000);
    expect(proposedSteps(leader)).toEqual(["transition"]);
    leader.plane.setLeading(false);
    await skip(leader, dayMs - hourMs);
    expect(proposedSteps(leader)).toEqual(["transition"]);
    leader.plane.setLeading(true);
    await skip(leader, 0);
    expect(proposedSteps(leader)).toEqual(["transition", "transition", "delete"]);
    expect(lifecycleOf(leader).health().managedCount).toBe(0);
  });

  it.each([age(dayMs), documents(9)])("checks no idle index that waits for $kind", async (one) => {
    const leader = await start([[[], one], deletion]);
    await leader.clock.advance(5_000);
    // Each check creates a new object for the wait.
    const wait = lifecycleOf(leader).waitOf("logs-1")?.wait;
    expect(wait?.cause).toBe("condition");
    await leader.clock.advance(2 * limits.retryIntervalMs);
    expect(lifecycleOf(leader).waitOf("logs-1")?.wait).toBe(wait);
  });

  it("rolls over within 2 s after each index has reached its size", async () => {
    const leader = await start([[[rollover(documents(9))]]], writerCreate);
    for (const name of ["logs-1", "logs-000002", "logs-000003"]) {
      fill(leader, name, 8);
      await leader.clock.advance(2_000);
      expect(lifecycleOf(leader).waitOf(name)?.wait.message).toContain("(now 8)");
      fill(leader, name, 9);
      await leader.clock.advance(2_000);
      const { rollovers } = leader.plane.fixture.index(name);
      expect(rollovers).toMatchObject({ logs: { metConditions: { max_docs: "9" } } });
    }
    // The entry of a rollover also assigns the copies, so that writes need not wait for another.
    const first = leader.plane.appliedCommands.find(({ kind }) => kind === "lifecycle.step");
    expect(first).toHaveProperty("step.create.places.0.nodeId");
  });

  it("notices documents that a deleted copy hides in the totals of the node", async () => {
    const leader = await start([[[rollover(documents(1))]]], writerCreate);
    await leader.createIndex("old", { numberOfReplicas: 1 });
    fill(leader, "old", 1);
    await leader.clock.advance(10_000);
    const { uuid } = leader.plane.fixture.index("old");
    leader.plane.accept({ kind: "index.delete", name: "old" });
    leader.plane.accept({ kind: "index.purge", uuids: [uuid] });
    fill(leader, "logs-1", 1);
    await leader.clock.advance(2_000);
    expect(proposedSteps(leader)).toEqual(["rollover"]);
  });

  it.each([0, 250, 500, 750, 1_000, 1_250, 1_500, 1_750])(
    "notices a document within 1.5 s if it arrives %i ms after a heartbeat",
    async (offsetMs) => {
      const leader = await start([[[rollover(documents(1))]]], writerCreate);
      const writtenAtMs = 10_000 + offsetMs;
      for (let atMs = 0; atMs < writtenAtMs + 1_500; atMs += 50) {
        // Heartbeats replace every second probe.
        for (const nodeId of atMs % 2_000 === 0 ? ["n1", "n2"] : []) {
          leader.controller.heartbeat(nodeId, leader.node(nodeId).totals());
        }
        if (atMs === writtenAtMs) fill(leader, "logs-1", 1);
        await leader.clock.advance(50);
      }
      expect(proposedSteps(leader)).toEqual(["rollover"]);
    },
  );

  it("requests no further reports while the sizes do not change", async () => {
    const countReported = async (stage: Stage): Promise<number> => {
      const leader = await start([stage], writerCreate);
      let count = 0;
      for (const nodeId of ["n1", "n2"]) leader.node(nodeId).bytesOf = () => (count += 1);
      await leader.clock.advance(12_000);
      return count;
    };
    expect(await countReported([[rollover(documents(9))]])).toBe(await countReported([[]]));
  });

  it.each([
    ["the totals", {}],
    ["no totals", { docsCount: 0, storeSizeBytes: 0 }],
    ["other totals than probes", { storeSizeBytes: 7 }],
  ])("requests no further reports after heartbeats with %s", async (_, replaced) => {
    const countReported = async (stage: Stage): Promise<number> => {
      const leader = await start([stage], writerCreate);
      fill(leader, "logs-1", 3);
      const beat = async (times: number): Promise<void> => {
        for (let time = 0; time < times; time += 1) {
          for (const nodeId of ["n1", "n2"]) {
            leader.controller.heartbeat(nodeId, { ...leader.node(nodeId).totals(), ...replaced });
          }
          await leader.clock.advance(2_000);
        }
      };
      await beat(3);
      let count = 0;
      for (const nodeId of ["n1", "n2"]) {
        leader.node(nodeId).bytesOf = () => {
          count += 1;
          return 0;
        };
      }
      await beat(10);
      return count;
    };
    expect(await countReported([[rollover(documents(9))]])).toBe(await countReported([[]]));
  });

  it("writes no entry for a rejected step, and continues when the cause ends", async () => {
    const leader = await start([[[rollover(documents(1))]]], writerCreate);
    const key = "cluster.blocks.create_index";
    leader.plane.accept({ kind: "cluster.settings", changes: { [key]: "true" } });
    fill(leader, "logs-1", 1);
    await leader.clock.advance(5_000);
    leader.plane.accept(tokenSet("unrelated", "a"));
    await leader.clock.advance(5_000);
    const blocked = lifecycleOf(leader)
      .health()
      .blocked.find((one) => one.indexName === "logs-1");
    expect(blocked?.wait.message).toMatch(/rejected.*create-index blocked/);
    expect(blocked?.waitedMs).toBeGreaterThan(8_000);
    expect(proposedSteps(leader)).toEqual([]);
    leader.plane.accept({ kind: "cluster.settings", changes: { [key]: null } });
    await leader.clock.advance(1_000);
    expect(proposedSteps(leader)).toEqual(["rollover"]);
    expect(lifecycleOf(leader).health().blocked).toEqual([]);
  });

  it("rolls over only when the state lists the dangling shards of a slow node", async () => {
    const leader = await start([[[rollover(age(hourMs))]]], writerCreate);
    fill(leader, "logs-1", 1);
    leader.plane.setLeading(false);
    const slow = leader.createNode("n3", true);
    slow.addUnrequestedShard("lost", 0);
    slow.responseDelayMs = 600;
    await leader.join(slow);
    leader.plane.setLeading(true);
    await skip(leader, hourMs);
    expect(lifecycleOf(leader).waitOf("logs-1")?.wait.message).toContain("[n3] has reported");
    await leader.clock.advance(1_500);
    const kinds = leader.plane.appliedCommands.map(({ kind }) => kind);
    const expected = ["node.dangling", "lifecycle.step"];
    expect(kinds.filter((kind) => expected.includes(kind))).toEqual(expected);
  });

  it.each([
    [dayMs, ["transition", "delete"]],
    [2 * dayMs, ["announce"]],
  ])("takes no step at %i ms before it knows the records on the nodes", async (ms, steps) => {
    const leader = await start(keepOneDay, indexCreate("other"));
    await leader.createIndex("logs-1", {});
    await leader.clock.advance(1_000);
    leader.plane.setLeading(false);
    for (const nodeId of ["n1", "n2"]) leader.node(nodeId).responseDelayMs = 600;
    leader.plane.setLeading(true);
    await skip(leader, ms);
    expect(proposedSteps(leader)).toEqual([]);
    expect(lifecycleOf(leader).waitOf("logs-1")?.wait.cause).toBe("first_report");
    await leader.clock.advance(2_000);
    expect(proposedSteps(leader)).toEqual(steps);
  });

  it("rolls over when the masters have memory again, without a change of the state", async () => {
    const leader = await start([[[rollover(documents(1))]]], writerCreate);
    leader.freeBytes = 0;
    fill(leader, "logs-1", 1);
    await leader.clock.advance(5_000);
    expect(lifecycleOf(leader).waitOf("logs-1")?.wait.message).toContain("no memory");
    expect(proposedSteps(leader)).toEqual([]);
    leader.freeBytes = Infinity;
    await leader.clock.advance(limits.retryIntervalMs);
    expect(proposedSteps(leader)).toEqual(["rollover"]);
  });

  it("repeats a proposal that was lost", async () => {
    const leader = await start(keepOneDay);
    leader.plane.failures.push(new MasterError("no_leader", "lost"));
    await skip(leader, dayMs);
    await leader.clock.advance(1_000);
    expect(proposedSteps(leader)).toEqual(["transition", "transition", "delete"]);
  });

  it("follows edits at once, for more indices than it has open proposals", async () => {
    const leader = await start(keepOneDay);
    const count = limits.proposalsCountMax + 2;
    for (let n = 2; n <= count; n += 1) leader.plane.accept(indexCreate(`logs-${String(n)}`));
    await skip(leader, hourMs);
    leader.plane.accept(chain([[], age(1_000)], deletion));
    await skip(leader, 0);
    expect(lifecycleOf(leader).health().lateDeletions).toHaveLength(count);
    leader.plane.accept({ kind: "lifecycle.remove", indices: [{ name: "logs-1" }] });
    expect(lifecycleOf(leader).health().lateDeletions).toHaveLength(count - 1);
    leader.plane.accept(chain(...keepOneDay));
    await skip(leader, 0);
    expect(lifecycleOf(leader).health().lateDeletions).toEqual([]);
    expect(proposedSteps(leader)).toEqual(Array.from({ length: count }, () => "announce"));
  });

  it("stops and starts with the cluster setting", async () => {
    const leader = await start(keepOneDay);
    const key = "plugins.index_state_management.enabled";
    leader.plane.accept({ kind: "cluster.settings", changes: { [key]: "false" } });
    await skip(leader, dayMs);
    expect(lifecycleOf(leader).waitOf("logs-1")?.wait.cause).toBe("disabled");
    leader.plane.accept({ kind: "cluster.settings", changes: { [key]: null } });
    await skip(leader, 0);
    expect(proposedSteps(leader)).toEqual(["transition", "delete"]);
  });

  it("continues when a new node has received the copies", async () => {
    const leader = await start([[[], age(hourMs)], [[moveTo({ _name: "n3" }), { kind: "close" }]]]);
    await skip(leader, hourMs);
    expect(lifecycleOf(leader).health().blocked).toMatchObject([{ wait: { cause: "moves" } }]);
    await leader.join(leader.createNode("n3", true));
    const isClosed = (): boolean => leader.plane.fixture.index("logs-1").state === "closed";
    expect(await leader.clock.advanceUntil(isClosed, 30_000)).toBe(true);
    expect(leader.copies("logs-1")).toMatchObject([{ nodeId: "n3", state: "STARTED" }]);
  });
});
