/** Moves between Raft masters and the Kubernetes API that are disturbed while they are under way. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { MasterError } from "../../../../../src/common/base/errors.js";
import {
  emptyMachineState,
  hashText,
} from "../../../../../src/master/cluster/machine/machine-codec.js";
import { Machine, type MachineState } from "../../../../../src/master/cluster/machine/machine.js";
import type { MoveView } from "../../../../../src/master/cluster/member.js";
import type { OpenDeps } from "../../../../../src/master/cluster/raft-backend/member-options.js";
import type { PlaneWithTimeouts } from "../../../../support/cluster/with-timeouts.js";
import {
  TakeoverCrash,
  type TakeoverStep,
} from "../../../../support/kubernetes/moving/takeover-crash.js";
import { TwoBackends } from "../../../../support/kubernetes/moving/two-backends.js";
import type { RetryingWriter } from "../../../../support/kubernetes/moving/retrying-writer.js";
import { indexCreate } from "../../../../support/state/commands.js";

/** Location of the first Raft master that takes over the cluster. */
const newcomer = 5;

let homes: TwoBackends;
let writers: RetryingWriter[];

beforeEach(async () => {
  homes = await TwoBackends.start();
  writers = homes.startWriters(1);
  await homes.pass(200);
});

afterEach(async () => {
  await homes.close();
});

/** True if Raft masters have started to copy their state to the API. */
function copyBegins(): () => boolean {
  let writesCount = 0;
  homes.crashesBeforeWrite = () => {
    writesCount += 1;
    return false;
  };
  return () => writesCount > 2;
}

/** All that may lead the cluster now; never more than one does. */
function leaders(): PlaneWithTimeouts[] {
  const raft = homes.raft.running().map((at) => homes.raft.plane(at));
  const { kubernetes } = homes;
  const there = kubernetes.masterNumbers.filter((at) => kubernetes.isRunning(at));
  const all = [...raft, ...there.map((at) => kubernetes.plane(at))];
  return all.filter((one) => one.local().state.clusterUuid === "moving" && one.leader().isSelf);
}

/** The cluster has a leader in one place, keeps working there, and has all acknowledged writes. */
async function expectWhole(): Promise<"raft" | "kubernetes"> {
  await homes.until("somebody leads", () => leaders().length > 0);
  await homes.pass(1000);
  const acknowledged = await homes.stopWriters(writers);
  await homes.until("somebody leads", () => leaders().length > 0);
  expect(leaders()).toHaveLength(1);
  const plane = assertDefined(leaders()[0], "somebody leads");
  await homes.commit(plane, indexCreate("after"));
  const { indices, home = "raft" } = plane.local().state;
  expect(acknowledged.length).toBeGreaterThan(5);
  expect(indices.sortedKeys()).toEqual(expect.arrayContaining(acknowledged));
  return home;
}

async function startNewcomer(crash?: TakeoverCrash): Promise<void> {
  let why = "";
  const onWait = (text: string): void => {
    why = text;
  };
  await homes.startTakeover(newcomer, onWait, crash === undefined ? {} : { crash });
  await homes.until("it follows the log", () => why.includes("at position"));
}

/** Retries until a Raft master leads, and starts another move if one was cancelled. */
async function moveBack(): Promise<void> {
  const { kubernetes } = homes;
  let view: MoveView | undefined;
  while (view?.isDone !== true) {
    const at = kubernetes.masterNumbers.find((place) => kubernetes.isRunning(place)) ?? 0;
    view = await homes.raft
      .settle(kubernetes.member(at).move.move("raft", { deadlineMs: undefined }))
      .catch((thrown: unknown) => {
        if (thrown instanceof MasterError) return undefined;
        throw thrown;
      });
    await homes.pass(200);
  }
}

describe("a migration of the cluster state", () => {
  it.each([
    ["while the state is copied", false],
    ["after Raft has stopped accepting writes", true],
  ])("reaches Kubernetes despite an API server outage %s", async (_, isClosed) => {
    const isCopying = copyBegins();
    const moving = homes.moveToKubernetes();
    const isThere = (): boolean =>
      isClosed
        ? homes.raft.founderIndexes.some(
            (at) => homes.raft.plane(at).leader().movedTo !== undefined,
          )
        : isCopying();
    await homes.until("the move has come so far", isThere);
    homes.server.stop();
    await homes.pass(4000);
    homes.server.start();
    await homes.raft.settle(moving);
    expect(await expectWhole()).toBe("kubernetes");
  });

  it.each([
    ["3 s", 3000],
    ["12 s", 12_000],
  ])("reaches Raft with all writes despite an API server outage of %s", async (_, lostMs) => {
    await homes.moveToKubernetes();
    await startNewcomer();
    const moving = moveBack();
    const { kubernetes } = homes;
    await homes.until("masters there are closed", () =>
      kubernetes.masterNumbers.some((at) => kubernetes.plane(at).leader().movedTo !== undefined),
    );
    homes.server.stop();
    await homes.pass(lostMs);
    homes.server.start();
    await homes.raft.settle(moving);
    expect(await expectWhole()).toBe("raft");
  });
});

describe("a Raft master that imports the cluster state from Kubernetes", () => {
  it.each<[string, TakeoverStep]>([
    ["before saving its first snapshot", "the copy has no snapshot"],
    ["before it claims the state", "the log is not taken over"],
    ["before its claim to the state is confirmed", "the response to the takeover is lost"],
    ["before bootstrapping its Raft cluster", "the cluster is not recorded"],
    ["before it becomes the leader", "it has not led"],
  ])("completes the import despite a crash just %s", async (_, step) => {
    await homes.moveToKubernetes();
    const crash = new TakeoverCrash(step);
    await startNewcomer(crash);
    await moveBack();
    await homes.until("its process ended", () => crash.hasCrashed);
    await homes.raft.settle(crash.restarted);
    expect(await expectWhole()).toBe("raft");
  });
});

describe("a Raft master that copies the cluster state from Kubernetes", () => {
  interface Step {
    readonly data: Uint8Array;
    /** State after the entry. */
    readonly state: MachineState;
  }

  /** Returns a function that gives one of four consecutive entries of the Kubernetes log. */
  async function recordSteps(): Promise<(at: number) => Step> {
    const steps: Step[] = [];
    const machine = new Machine(emptyMachineState([]), hashText);
    const follower = homes.openLog(newcomer).follower(machine, {
      onEntry: (_, data) => {
        steps.push({ data, state: machine.state });
      },
    });
    follower.start();
    await homes.raft.settle(follower.sync());
    steps.length = 0;
    await homes.until("four entries are written", () => steps.length >= 4);
    follower.stop();
    return (at) => assertDefined(steps[at], "the entry was recorded");
  }

  it("finishes even if the copying restarts at any point", async () => {
    await homes.moveToKubernetes();
    const step = await recordSteps();
    await homes.stopWriters(writers);
    const { epoch } = step(3).state.leader;
    // Iterations of the event loop between an append and the restart; -1 restarts during the open.
    for (const [n, iterationsCount] of [-1, 0, 1, 2, 3, 4, 20].entries()) {
      const takeOver: OpenDeps["takeOver"] = async (_, { copy }) => {
        const opening = copy.begin(step(0).state);
        await (iterationsCount < 0 ? new Promise(setImmediate) : opening);
        copy.follow(step(1).data, epoch);
        for (let done = 0; done < iterationsCount; done += 1) await new Promise(setImmediate);
        const restarting = copy.begin(step(2).state);
        copy.follow(step(3).data, epoch);
        await restarting;
        return { state: step(3).state, sinceMs: 0 };
      };
      await homes.raft.restart(newcomer + n, { peers: [] }, { takeOver });
      const takenCount = (): number =>
        homes.raft.logFields.filter(({ event }) => event === "taken-over").length;
      await homes.until(`it takes over after ${String(iterationsCount)}`, () => takenCount() > n);
      await homes.raft.stop(newcomer + n);
    }
    expect(homes.raft.fatal).toEqual([]);
  });
});

describe("moving the cluster state from Raft to Kubernetes", () => {
  it("succeeds even if a deposed Raft leader can reach the API server", async () => {
    const isCopying = copyBegins();
    const moving = homes.moveToKubernetes();
    await homes.until("it copies the state", isCopying);
    homes.raft.isolate(homes.raftLeader());
    await homes.pass(3000);
    await homes.raft.settle(moving);
    homes.raft.network.heal();
    expect(await expectWhole()).toBe("kubernetes");
  });
});

describe("cancelling a migration of the cluster state", () => {
  const orRefused = (call: Promise<unknown>): Promise<unknown> =>
    homes.raft.settle(call).catch((thrown: unknown) => MasterError.from(thrown).code);

  it.each([0, 10])(
    "causes no split brain %i ms after Raft has stopped accepting writes",
    async (delayMs) => {
      const moving = orRefused(homes.moveToKubernetes());
      await homes.until("the masters are closed", () =>
        homes.raft.founderIndexes.some((at) => homes.raft.plane(at).leader().movedTo !== undefined),
      );
      await homes.pass(delayMs);
      const move = assertDefined(homes.moves[homes.raftLeader()], "somebody leads the masters");
      const taken = await orRefused(move.cancel({ deadlineMs: undefined }));
      const home = await expectWhole();
      expect(home).toBe(typeof taken === "string" ? "kubernetes" : "raft");
      await moving;
    },
  );

  it.each([0, 10])(
    "causes no split brain %i ms after a migration to Raft has started",
    async (delayMs) => {
      await homes.moveToKubernetes();
      await startNewcomer();
      const { move } = homes.kubernetes.member(await homes.kubernetes.leader());
      await homes.raft.settle(move.move("raft", { deadlineMs: undefined }));
      await homes.pass(delayMs);
      const taken = await orRefused(move.cancel({ deadlineMs: undefined }));
      expect(await expectWhole()).toBe(typeof taken === "string" ? "raft" : "kubernetes");
    },
  );
});
