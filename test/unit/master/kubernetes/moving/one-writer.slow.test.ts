/** Exactly one side accepts writes after a move to Kubernetes, whatever arrives late. */
import { afterEach, describe, expect, it } from "vitest";

import { pause } from "../../../../../src/common/host/pause.js";
import { raftSideOf } from "../../../../../src/master/kubernetes/moving/raft-side.js";
import type { Command } from "../../../../../src/master/state/commands.js";
import {
  tryCreateIndex,
  moveWithoutKubernetesLeader,
  deleteObjects,
  isRaftClosed,
  leaderMoveCommands,
  noDeadline,
  outcomeOf,
  transferLeadership,
  writableBackends,
} from "../../../../support/kubernetes/moving/move-steps.js";
import { TwoBackends } from "../../../../support/kubernetes/moving/two-backends.js";
import { indexCreate, tokenSet } from "../../../../support/state/commands.js";

let homes: TwoBackends;

afterEach(async () => {
  await homes.close();
});

function gate(): { readonly opened: Promise<void>; readonly open: () => void } {
  let open = (): void => undefined;
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { opened, open };
}

const isLogWrite = (method: string, path: string): boolean =>
  method !== "GET" && path.includes("/quidditchlogs");

async function stopPods(): Promise<void> {
  for (const at of homes.kubernetes.masterNumbers) await homes.kubernetes.stop(at);
}

async function startPods(): Promise<void> {
  for (const at of homes.kubernetes.masterNumbers) await homes.kubernetes.restart(at);
}

describe("cancelling a nearly finished move from Raft to Kubernetes storage", () => {
  it("leaves only the Raft storage writable if two cancellations run concurrently", async () => {
    homes = await TwoBackends.start();
    await moveWithoutKubernetesLeader(homes);
    homes.interfere = (method, path) =>
      method === "POST" && path.endsWith("/quidditchsnapshots")
        ? pause(homes.clock, 3000)
        : undefined;
    const move = await leaderMoveCommands(homes);
    const both = Promise.all([move.cancel(noDeadline), move.cancel(noDeadline)]);
    expect(await homes.raft.settle(both)).toMatchObject([{ isDone: true }, { isDone: true }]);
    expect(await writableBackends(homes)).toEqual(["raft"]);
  });

  it.each([
    ["beforehand", 0],
    ["midway (at API write 1)", 1],
    ["midway (at API write 2)", 2],
    ["midway (at API write 3)", 3],
  ])("causes no split brain if the Raft followers freeze %s", async (_, nth) => {
    homes = await TwoBackends.start();
    await moveWithoutKubernetesLeader(homes);
    const followers = homes.raft.others(homes.raftLeader());
    const stall = (): void => {
      for (const at of followers) homes.raft.pause(at);
    };
    let writesCount = 0;
    homes.interfere = (method) => {
      if (method !== "GET" && (writesCount += 1) === nth) stall();
      return undefined;
    };
    if (nth === 0) stall();
    const cancelling = outcomeOf((await leaderMoveCommands(homes)).cancel(noDeadline));
    await homes.pass(7000);
    for (const at of followers) homes.raft.resume(at);
    await homes.raft.settle(cancelling);
    // The first stall precedes the entry of the cancellation, which may therefore be lost.
    expect(await writableBackends(homes)).toEqual(nth === 0 ? [expect.any(String)] : ["raft"]);
  });

  it("is completed by the next leader after a leader change", async () => {
    homes = await TwoBackends.start();
    await moveWithoutKubernetesLeader(homes);
    homes.interfere = () => "fail";
    const deadlineMs = homes.clock.monotonicMs() + 1000;
    const view = await homes.raft.settle((await leaderMoveCommands(homes)).cancel({ deadlineMs }));
    expect(view.isDone).toBe(false);
    await expect((await leaderMoveCommands(homes)).move("kubernetes")).rejects.toThrow(
      "being cancelled",
    );
    await transferLeadership(homes);
    homes.interfere = undefined;
    await homes.raft.leader();
    expect(await writableBackends(homes)).toEqual(["raft"]);
  });
});

describe("a cancelled move of the cluster state to Kubernetes", () => {
  it("stays cancelled if a delayed request to continue the move arrives", async () => {
    homes = await TwoBackends.start();
    await stopPods();
    const move = await leaderMoveCommands(homes);
    const { moveId = 0 } = await move.move("kubernetes");
    await homes.pass(500);
    await homes.raft.settle(move.cancel(noDeadline));
    const close: Command = { kind: "cluster.moveStep", event: { step: "close", id: moveId } };
    await expect(homes.commit(await homes.raftPlane(), close)).rejects.toThrow(
      "the move has changed",
    );
    await startPods();
    await transferLeadership(homes);
    await homes.pass(6000);
    await expect((await leaderMoveCommands(homes)).move("kubernetes", moveId)).rejects.toThrow(
      "was cancelled",
    );
    expect(await writableBackends(homes)).toEqual(["raft"]);
  });
});

describe("moving the cluster state to Kubernetes", () => {
  it("continues after a leader change and a restart of all masters", async () => {
    homes = await TwoBackends.start();
    await stopPods();
    await (await leaderMoveCommands(homes)).move("kubernetes");
    await transferLeadership(homes);
    for (const at of homes.raft.founderIndexes) await homes.raft.stop(at);
    for (const at of homes.raft.founderIndexes) {
      await homes.raft.restart(at);
      homes.startMover(at);
    }
    await startPods();
    await homes.until("Raft is closed", () => isRaftClosed(homes));
    expect(await writableBackends(homes)).toEqual(["kubernetes"]);
  });

  it("loses no write if API requests of two former leaders arrive late", async () => {
    homes = await TwoBackends.start();
    const [pointer, claim] = [gate(), gate()];
    const leader = homes.raft.plane(homes.raftLeader());
    homes.interfere = (method, path) =>
      isLogWrite(method, path) && leader.leader().movedTo ? "fail" : undefined;
    await (await leaderMoveCommands(homes)).move("kubernetes");
    await homes.until("Raft is closed", () => isRaftClosed(homes));
    await transferLeadership(homes);
    await homes.pass(1500);
    const held: string[] = [];
    const hold = (name: string, { opened }: typeof claim): Promise<void> => {
      held.push(name);
      return opened;
    };
    homes.interfere = (method, path) =>
      method === "PUT" && path.includes("/quidditchsnapshots/")
        ? hold("pointer", pointer)
        : undefined;
    await homes.until("the snapshot is on its way", () => held.includes("pointer"));
    homes.interfere = (method, path) => {
      if (held.includes("claim")) return "fail";
      return isLogWrite(method, path) ? hold("claim", claim) : undefined;
    };
    await transferLeadership(homes);
    await homes.until("the claim is on its way", () => held.includes("claim"));
    pointer.open();
    await homes.pass(6000);
    await homes.commit(
      homes.kubernetes.plane(await homes.kubernetes.leader()),
      indexCreate("early"),
    );
    claim.open();
    expect(await writableBackends(homes)).toEqual(["kubernetes"]);
    await stopPods();
    await startPods();
    const { state } = homes.kubernetes.plane(await homes.kubernetes.leader()).local();
    expect(state.indices.sortedKeys()).toEqual(["early", "on-kubernetes"]);
  });

  it.each([1, 2])("fails instead of hanging if copied log entry %i is deleted", async (nth) => {
    homes = await TwoBackends.start();
    await stopPods();
    await (await leaderMoveCommands(homes)).move("kubernetes");
    for (const name of ["a", "b", "c"]) {
      await homes.pass(500);
      await homes.commit(await homes.raftPlane(), indexCreate(name));
    }
    await homes.pass(500);
    const { snapshot } = (await homes.raft.settle(homes.openLog(0).read())).survey;
    const place = String(((snapshot?.base ?? 0) + nth) % 512).padStart(4, "0");
    const path = `/apis/quidditch.io/v1/namespaces/default/quidditchlogs/${homes.kubernetes.name}-${place}`;
    expect(homes.server.respond("DELETE", path).status).toBe(200);
    await startPods();
    await expect(homes.moveToKubernetes()).rejects.toThrow("is damaged");
  });

  it("succeeds despite a stale Lease from a deleted cluster", async () => {
    homes = await TwoBackends.start();
    const plane = homes.kubernetes.plane(await homes.kubernetes.leader());
    // The copy of a move into an empty log would start at 513.
    for (let n = 0; n < 520; n += 1) await homes.commit(plane, indexCreate(`old-${String(n)}`));
    await homes.pass(1500);
    await stopPods();
    deleteObjects(homes.server, "quidditchlogs", "quidditchsnapshots");
    await (await leaderMoveCommands(homes)).move("kubernetes");
    await startPods();
    await homes.until("Raft is closed", () => isRaftClosed(homes));
    expect(await writableBackends(homes)).toEqual(["kubernetes"]);
  });

  const template = {
    kind: "template.set",
    template: "component",
    name: "t",
    body: '{"template":{}}',
    mustBeNew: false,
  } as const;

  it.each<[string, readonly Command[]]>([
    ["an access token", [tokenSet("ci", "a")]],
    ["a component template", [template]],
  ])("does not overwrite another cluster's state that holds only %s", async (_, commands) => {
    homes = await TwoBackends.start();
    const plane = homes.kubernetes.plane(await homes.kubernetes.leader());
    const init = {
      kind: "cluster.init",
      clusterUuid: "other",
      clusterName: "o",
      featureVersion: 11,
    } as const;
    for (const command of [init, ...commands]) await homes.commit(plane, command);
    await expect(homes.moveToKubernetes()).rejects.toThrow("newer or other data (cluster other");
    expect(await writableBackends(homes)).toEqual(["raft", "kubernetes"]);
  });
});

describe("a migration to Kubernetes storage that another cluster occupies", () => {
  it.each([
    ["with", true],
    ["without", false],
  ])("reports the conflict to a client that polls %s the migration's ID", async (_, hasId) => {
    homes = await TwoBackends.start();
    await homes.commit(
      homes.kubernetes.plane(await homes.kubernetes.leader()),
      indexCreate("other"),
    );
    const move = await leaderMoveCommands(homes);
    const { moveId } = await move.move("kubernetes");
    await homes.pass(1000);
    await expect(move.move("kubernetes", hasId ? moveId : undefined)).rejects.toThrow("other data");
    await stopPods();
    deleteObjects(homes.server, "quidditchlogs", "quidditchsnapshots");
    await startPods();
    await homes.moveToKubernetes();
    expect(await writableBackends(homes)).toEqual(["kubernetes"]);
  });
});

describe("after the state that was moved from Raft is deleted from Kubernetes", () => {
  it("the old Raft masters do not upload their outdated copy", async () => {
    homes = await TwoBackends.start();
    await homes.moveToKubernetes();
    await stopPods();
    deleteObjects(homes.server, "quidditchlogs", "quidditchsnapshots");
    await transferLeadership(homes);
    await homes.pass(3000);
    expect((await homes.raft.settle(homes.openLog(0).read())).survey.slots.size).toBe(0);
  });

  it("falling back to the old Raft masters requires --accept-data-loss", async () => {
    homes = await TwoBackends.start();
    await homes.moveToKubernetes();
    const move = await leaderMoveCommands(homes);
    const cancel = (acceptsDataLoss: boolean): Promise<string> =>
      homes.raft.settle(outcomeOf(move.cancel({ ...noDeadline, acceptsDataLoss })));
    expect(await cancel(true)).toContain("already led by masters in Kubernetes mode");
    await stopPods();
    deleteObjects(homes.server, "quidditchlogs", "quidditchsnapshots");
    expect(await cancel(false)).toContain("--cancel --accept-data-loss");
    expect(await cancel(true)).toBe("done");
    await startPods();
    expect(await writableBackends(homes)).toEqual(["raft"]);
  });

  it("cancelling even an unfinished move requires --accept-data-loss", async () => {
    homes = await TwoBackends.start();
    await moveWithoutKubernetesLeader(homes);
    deleteObjects(homes.server, "quidditchlogs", "quidditchsnapshots");
    await transferLeadership(homes);
    const move = await leaderMoveCommands(homes);
    const outcome = await homes.raft.settle(outcomeOf(move.cancel(noDeadline)));
    expect(outcome).toContain("cluster move --cancel --accept-data-loss");
    expect(await tryCreateIndex(homes, homes.raft.plane(0), "early")).toBe(false);
    await homes.raft.settle(move.cancel({ ...noDeadline, acceptsDataLoss: true }));
    expect(await writableBackends(homes)).toEqual(["raft"]);
  });
});

describe("a cluster whose upgrade from release 0.5 is unfinished", () => {
  /** Copies the state and closes Raft, as release 0.5 does. The closing entry is not copied. */
  async function beginOldMove(): Promise<void> {
    homes = await TwoBackends.start(10);
    await stopPods();
    const log = homes.openLog(0);
    const state = raftSideOf(homes.raft.member(homes.raftLeader())).state();
    await homes.raft.settle(log.read().then((found) => log.begin(found, state)));
    await homes.commit(await homes.raftPlane(), { kind: "cluster.move", to: "kubernetes" });
  }

  it("refuses to start moving its state to Kubernetes", async () => {
    homes = await TwoBackends.start(10);
    await expect(homes.moveToKubernetes()).rejects.toThrow(
      /needs feature version 11.*upgrade finish/,
    );
  });

  it("completes a move to Kubernetes storage that release 0.5 began", async () => {
    await beginOldMove();
    await startPods();
    await homes.moveToKubernetes();
    expect(await writableBackends(homes)).toEqual(["kubernetes"]);
  });

  it("can cancel a move to Kubernetes storage that release 0.5 began", async () => {
    await beginOldMove();
    await homes.pass(1500);
    const leader = homes.raftLeader();
    homes.interfere = (method, path) => {
      if (method === "PUT" && path.includes("/quidditchsnapshots/")) {
        homes.interfere = undefined;
        homes.raft.isolate(leader);
      }
      return undefined;
    };
    await homes.raft.settle(outcomeOf((await leaderMoveCommands(homes)).cancel(noDeadline)));
    await homes.raft.leader(homes.raft.others(leader));
    homes.raft.network.heal();
    await startPods();
    expect(await writableBackends(homes)).toEqual(["raft"]);
  });
});
