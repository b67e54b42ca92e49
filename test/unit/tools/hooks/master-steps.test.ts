/** Situations of the Job for the masters that `npm run sim -- --mode chart` rarely or never reaches. */
import { describe, expect, it } from "vitest";

import { exitCode, FatalError } from "../../../../src/common/base/errors.js";
import { MasterCalls } from "../../../../src/tools/hooks/master-calls.js";
import type {
  Leader,
  MastersPlan,
  Member,
  Pod,
  Volume,
} from "../../../../src/tools/hooks/master-facts.js";
import { MasterObjects } from "../../../../src/tools/hooks/master-objects.js";
import {
  type MasterStep,
  nextMasterStep,
  nextUpgradeStep,
  type Situation,
} from "../../../../src/tools/hooks/master-steps.js";
import { Objects } from "../../../../src/tools/hooks/objects.js";

const plan: MastersPlan = {
  name: "m",
  mode: "raft",
  mayMove: true,
  keepsBoth: false,
  raftCount: 3,
  addsMembers: true,
};
const leader: Leader = {
  mode: "raft",
  address: "",
  clusterUuid: "own",
  featureVersion: 11,
  members: [],
  isJoint: false,
};
const all = ["m-0", "m-1", "m-2"];
const volumes: Volume[] = all.map((pod) => ({ pod, releasedBy: undefined, isDeleted: false }));
const start = { kind: "start" } as const;
const leaderless = {
  kind: "wait",
  why: expect.stringContaining("for a leader") as string,
} as const;

function pod(name: string, state: Pod["state"], rest: Partial<Pod> = {}): Pod {
  const hasData = state === "member" || state === "moved";
  return {
    name,
    state,
    mode: all.includes(name) ? "raft" : "k8s",
    address: "",
    believesToLead: false,
    clusterUuid: hasData ? "own" : "",
    memberNames: [],
    release: hasData ? "1" : undefined,
    ...rest,
  };
}

function situation(rest: Partial<Situation>): Situation {
  const seen = { workloads: {}, takesOver: false, pods: [], volumes, leader: undefined };
  return { ...seen, plan, startedWith: undefined, ...rest };
}

function rejection(text: string): MasterStep {
  return { kind: "reject", why: expect.stringContaining(text) as string };
}

describe("the Helm hook Job for masters", () => {
  const k8s = { count: 2 };
  const started = { count: 3, firstNewNumber: 3 };
  const members = all.map((node_id) => ({ node_id, suffrage: "SUFFRAGE_VOTER" }) as Member);
  const led = { ...leader, members };
  const retired = pod("k", "moved");

  it("deletes a released volume with `join`, although another volume is unknown", () => {
    const now = situation({
      plan: { ...plan, addsMembers: false },
      workloads: { raft: { count: 1 } },
      leader: { ...leader, members: members.slice(0, 1) },
      volumes: volumes.map((one) => (one.pod === "m-1" ? { ...one, releasedBy: "own" } : one)),
    });
    expect(nextMasterStep(now)).toEqual({ kind: "deleteVolume", pod: "m-1" });
    const rest = now.volumes.filter((one) => one.pod !== "m-1");
    expect(nextMasterStep({ ...now, volumes: rest })).toEqual({ kind: "done" });
  });

  it.each([
    ["m-0", "deleteWorkload"],
    ["m-1", "move"],
    ["m-2", "move"],
  ])("with one new Raft master and the retired pod %s, continues with %s", (name, kind) => {
    const now = situation({
      workloads: { k8s, raft: { count: 1, firstNewNumber: 0 } },
      takesOver: true,
      startedWith: true,
      pods: [pod("k", "member"), pod(name, "moved")],
      volumes: [],
      leader: { ...leader, mode: "k8s" },
    });
    expect(nextMasterStep(now)).toMatchObject({ kind });
  });

  it.each<[string, Partial<Situation>, MasterStep]>([
    [
      "keeps the existing volumes when it resumes a migration to Raft",
      { workloads: { k8s }, pods: [retired] },
      start,
    ],
    [
      "waits for a leader when it resumes a migration to Raft",
      { workloads: { k8s, raft: started }, pods: [retired, pod("m-0", "silent")] },
      leaderless,
    ],
    [
      "deletes the old Deployment, but no volume, after a migration to Raft",
      { workloads: { k8s, raft: started }, pods: [retired, pod("m-0", "member")], leader: led },
      { kind: "deleteWorkload", mode: "k8s", release: [] },
    ],
    [
      "keeps all volumes when it finishes a migration to Raft",
      { workloads: { raft: started }, pods: all.map((name) => pod(name, "member")), leader: led },
      { kind: "endChange", release: [] },
    ],
    [
      "postpones a migration to Raft while an unresponsive master may be the leader",
      { workloads: { k8s }, pods: [retired, pod("l", "silent")] },
      leaderless,
    ],
    [
      "changes the storage backend without a migration if no cluster was ever formed",
      {
        plan: { ...plan, mode: "k8s" },
        workloads: { raft: { count: 1 } },
        pods: [pod("m-0", "empty")],
      },
      start,
    ],
    [
      "leaves scaling to Helm if the masters have never formed a cluster",
      { workloads: { raft: { count: 5 } }, pods: [pod("m-0", "empty"), pod("m-1", "silent")] },
      { kind: "done" },
    ],
    [
      "scales up the StatefulSet if a manual scale-down has broken the quorum",
      { workloads: { raft: { count: 1 } }, pods: [pod("m-0", "member", { memberNames: all })] },
      start,
    ],
    [
      "restores a lost quorum even with volumes that are marked for deletion",
      {
        workloads: { raft: { count: 1 } },
        pods: [pod("m-0", "member", { memberNames: all })],
        volumes: volumes.map((one) => ({ ...one, releasedBy: "own" })),
      },
      start,
    ],
    [
      "rejects a Helm rollback into the middle of a finished storage migration",
      {
        plan: { ...plan, keepsBoth: true },
        workloads: { k8s, raft: { count: 3 } },
        leader: { ...leader, mode: "k8s" },
      },
      rejection("controlPlane.k8s.enabled=false"),
    ],
    ["scales up a StatefulSet that has 0 replicas", { workloads: { raft: { count: 0 } } }, start],
    [
      "waits for a leader before it adds new masters",
      { workloads: { raft: { count: 1 } }, pods: [pod("m-0", "member", { memberNames: ["m-0"] })] },
      leaderless,
    ],
    [
      "records its plan before it replaces the volumes of removed masters",
      {
        workloads: { raft: started },
        volumes: volumes.map((one) => ({ ...one, releasedBy: "own" })),
        leader: { ...led, members: members.slice(0, 1) },
      },
      { kind: "markChange", firstNewNumber: 1 },
    ],
    [
      "rejects a migration to Raft until the cluster is upgraded to feature version 11",
      { workloads: { k8s }, leader: { ...leader, mode: "k8s", featureVersion: 10 } },
      rejection("finish the upgrade"),
    ],
    [
      "fails if the masters' pods belong to different clusters",
      {
        workloads: { raft: { count: 2 } },
        pods: [pod("m-0", "member"), pod("m-1", "member", { clusterUuid: "other" })],
        leader,
      },
      rejection("different clusters (own, other)"),
    ],
  ])("%s", (_, given, step) => {
    expect(nextMasterStep(situation(given))).toEqual(step);
  });
});

describe("the Helm hook Job that finishes an upgrade", () => {
  it.each([
    ["does not wait for a master with an empty data directory", "empty", "finishUpgrade"],
    ["waits if a master's pod does not respond", "silent", "wait"],
  ] as const)("%s", (_, state, kind) => {
    const pods = [pod("m-0", "member"), pod("m-1", state)];
    expect(nextUpgradeStep(situation({ pods, leader }), "1").kind).toBe(kind);
  });
});

describe("the Helm hook's check of master pods", () => {
  const exit = (code: number): object => ({ terminated: { exitCode: code } });

  it.each([
    [
      "treats a master that is still loading the cluster state as unresponsive",
      "silent",
      { state: { running: {} }, lastState: exit(78) },
    ],
    [
      "treats a crashed master as unresponsive",
      "silent",
      { state: { waiting: {} }, lastState: exit(137) },
    ],
    ["assumes that a master has no data if it refused to start", "empty", { state: exit(78) }],
    [
      "assumes that a master has no data if it repeatedly refuses to start",
      "empty",
      { state: { waiting: {} }, lastState: exit(78) },
    ],
  ])("%s", async (_, state, container) => {
    const items = [
      { metadata: { name: "k" }, status: { podIP: "10.0.0.1", containerStatuses: [container] } },
    ];
    const api = new Objects({
      call: (_method, path) => {
        const status = path.includes("/pods?") ? 200 : 404;
        return Promise.resolve({ status, body: { items }, retryAfterMs: 0, dateMs: undefined });
      },
    });
    const objects = new MasterObjects(api, "default", { ...plan, release: "r", manifests: [] });
    const said = "this member is not in a cluster";
    const fail = (): Promise<never> =>
      Promise.reject(
        new FatalError(exitCode.temporary, said, "running" in container.state ? { said } : {}),
      );
    const calls = new MasterCalls(() => ({ read: fail, change: fail }));
    const { pods } = await calls.read((await objects.read()).pods);
    expect(pods).toMatchObject([{ name: "k", state }]);
  });
});
