/** The QuidditchCluster shows when its status is old, and keeps a second cluster from starting. */
import { beforeEach, expect, it, vi } from "vitest";

import type { Finding } from "../../../../../src/common/base/finding.js";
import type { LeaderView } from "../../../../../src/master/cluster/control-plane.js";
import type { KubeResponse } from "../../../../../src/master/kubernetes/client/types.js";
import { ClusterEvents } from "../../../../../src/master/kubernetes/objects/cluster-events.js";
import {
  type Founder,
  FoundingGuard,
} from "../../../../../src/master/kubernetes/objects/earlier-cluster.js";
import { MissingLeader } from "../../../../../src/master/kubernetes/objects/missing-leader.js";
import { KubectlHarness } from "../../../../support/kubernetes/kubectl-harness.js";

let kubectl: KubectlHarness;

beforeEach(async () => {
  kubectl = await KubectlHarness.start();
});

function status(): object | undefined {
  return kubectl.get("quidditch", "quidditchclusters")?.status as object | undefined;
}

function ready(value: string): object {
  return { conditions: [{ type: "Ready", status: value }, {}] };
}

/** The master learns of these leaders, one after the other. An empty name is no leader. */
function masterWith(nodeId: string, leaderIds: readonly string[], epoch = 1): MissingLeader {
  const viewOf = (id = ""): LeaderView =>
    ({ nodeId: id, isSelf: id === nodeId, epoch }) as LeaderView;
  return new MissingLeader({
    controlPlane: {
      leader: () => viewOf(leaderIds.at(-1)),
      onLeaderChange: (listener) => {
        for (const id of leaderIds) listener(viewOf(id));
        return { close: () => undefined };
      },
    },
    kube: kubectl.client,
    clock: kubectl.leader.clock,
    namespace: "search",
    clusterName: "quidditch",
    nodeId,
    onBug: (thrown) => expect.fail(String(thrown)),
  });
}

async function resultOf<Result>(work: Promise<Result>): Promise<Result> {
  await kubectl.pass(500);
  return work;
}

it("the QuidditchCluster resource has the condition Ready=Unknown while there is no leader", async () => {
  masterWith("m2", []);
  kubectl.writes.length = 0;
  await kubectl.pass(60_000);
  expect(kubectl.writes).toHaveLength(6);
  kubectl.leader.plane.setLeading(false);
  await kubectl.pass(30_000);
  expect(status()).toMatchObject(ready("Unknown"));
  expect(status()).not.toHaveProperty("health");
  await kubectl.changeLeader();
  await kubectl.pass(3_000);
  expect(status()).toMatchObject({ ...ready("True"), health: "green" });
});

it.each([
  ["Unknown", "the leader stops without a successor", ["me", ""], 0],
  ["Unknown", "the leader stops without releasing leadership", ["me"], 0],
  ["Unknown", "a new leader stops before its first status update", ["m1", "me", ""], 1],
  ["True", "the leader stops and another master takes over", ["me", "", "m2"], 0],
  ["True", "a former leader stops", ["me", ""], -1],
  ["True", "a follower stops", ["m1", ""], 0],
])(
  "the QuidditchCluster resource has the condition Ready=%s after %s",
  async (expected, _when, leaderIds, laterEpochsCount) => {
    await kubectl.changeLeader();
    await kubectl.pass(3_000);
    const { epoch } = kubectl.leader.plane.leader();
    kubectl.leader.plane.setLeading(false);
    await resultOf(masterWith("me", leaderIds, epoch + laterEpochsCount).noteStop());
    expect(status()).toMatchObject(ready(expected));
  },
);

it("a stopping leader retries its last cluster status update after a write conflict", async () => {
  const { client } = kubectl;
  const call = client.call.bind(client);
  kubectl.leader.plane.setLeading(false);
  const conflict = { status: 409, body: {}, retryAfterMs: 0, dateMs: undefined };
  vi.spyOn(client, "call").mockImplementationOnce(call).mockResolvedValueOnce(conflict);
  await resultOf(masterWith("me", ["me", ""], 99).noteStop());
  expect(status()).toMatchObject(ready("Unknown"));
});

it("the QuidditchCluster gets Events for a new leader and a lost node", async () => {
  await kubectl.changeLeader();
  kubectl.leader.node("n2").condition = "dead";
  await kubectl.pass(60_000);
  const events = kubectl.events("quidditch");
  expect(events.filter((one) => one.startsWith("Normal LeaderElected"))).toHaveLength(2);
  expect(
    events.filter((one) => /^Warning NodeLost: the node n\d is offline: ./.test(one)),
  ).toHaveLength(1);
});

it("a cluster warning causes one Event when it appears, and another if it reappears", () => {
  const events = new ClusterEvents("m1", 1);
  const finding = { kind: "backup_overdue", severity: "warning", text: "late" } as Finding;
  for (const found of [[finding, finding], [finding], [], [finding]]) events.noteFindings(found);
  const reasons = events.take().map(({ reason }) => reason);
  expect(reasons).toEqual(["LeaderElected", "BackupOverdue", "BackupOverdue"]);
});

it.each([
  ["raft", "controlPlane.mode=k8s"],
  ["kubernetes", "controlPlane.mode=raft"],
] as const)(
  "an empty master in %s mode forms no new cluster if Kubernetes records an existing one",
  async (mode, way) => {
    const founder: Founder = {
      mode,
      namespace: "search",
      cluster: "quidditch",
      clusterUuid: undefined,
    };
    const why = (more: Partial<Founder>): Promise<string | undefined> =>
      resultOf(
        new FoundingGuard(kubectl.client, kubectl.leader.clock, {
          ...founder,
          ...more,
        }).whyNotFound(0),
      );
    kubectl.leader.plane.setLeading(false);
    const path = "/apis/quidditch.io/v1/namespaces/search/quidditchclusters/quidditch/status";
    kubectl.server.respond("PATCH", path, JSON.stringify({ status: { clusterUuid: "earlier" } }));
    expect(await why({})).toContain(way);
    expect(await why({ cluster: "other" })).toBeUndefined();
    expect(await why({ clusterUuid: "earlier" })).toBeUndefined();
  },
);

it.each([403, 429, 500])(
  "a master forms no new cluster if its check for an existing cluster fails with HTTP %i",
  async (failure) => {
    const items = [{ metadata: { name: "quidditch" }, status: { clusterUuid: "earlier" } }];
    const responses = [{ status: 503 }, { status: 200, body: { items } }, { status: failure }];
    const call = (): Promise<KubeResponse> =>
      Promise.resolve((responses.shift() ?? { status: 200, body: {} }) as KubeResponse);
    const founder = { mode: "raft", namespace: "search", cluster: "quidditch" } as const;
    const guard = new FoundingGuard({ call }, kubectl.leader.clock, {
      ...founder,
      clusterUuid: undefined,
    });
    const reasons = [];
    for (const patienceMs of [10_000, 0, 0]) {
      const why = guard.whyNotFound(patienceMs);
      await kubectl.pass(6_000);
      reasons.push((await why) !== undefined);
    }
    expect(reasons).toEqual([true, true, false]);
  },
);

it.each([
  ["starts", "its own cluster's log", "quidditch-0001", false],
  ["refuses to start", "only another cluster's log", "quidditch-test-0001", true],
])("a restarted master %s if the namespace contains %s", async (_verb, _owner, name, isStopped) => {
  const cluster = { metadata: { name: "quidditch" }, status: { clusterUuid: "earlier" } };
  const call = (_: string, path: string): Promise<KubeResponse> => {
    const items = [path.endsWith("logs") ? { metadata: { name } } : cluster];
    return Promise.resolve({ status: 200, body: { items }, retryAfterMs: 0, dateMs: undefined });
  };
  const founder = { mode: "kubernetes", namespace: "search", cluster: "quidditch" } as const;
  const guard = new FoundingGuard({ call }, kubectl.leader.clock, {
    ...founder,
    clusterUuid: undefined,
  });
  expect((await guard.whyNotFound(0)) !== undefined).toBe(isStopped);
});
