/** The deletion of a namespace does not wait for masters that no longer exist. */
import { beforeEach, expect, it } from "vitest";

import type { LeaderView } from "../../../../../src/master/cluster/control-plane.js";
import type { KubeApi, KubeResponse } from "../../../../../src/master/kubernetes/client/types.js";
import { FinalizerRelease } from "../../../../../src/master/kubernetes/objects/finalizer-release.js";
import { indexFinalizer } from "../../../../../src/master/kubernetes/objects/index-object.js";
import { silentLogger } from "../../../../support/cluster/silent-logger.js";
import { KubectlHarness } from "../../../../support/kubernetes/kubectl-harness.js";

const names = Array.from({ length: 9 }, (_, at) => `books-${at}`);
let kubectl: KubectlHarness;

beforeEach(async () => {
  kubectl = await KubectlHarness.start();
  for (const name of names) kubectl.create(name, { shards: 1 });
  await kubectl.pass(10_000);
  expect(protectedNames()).toEqual(names);
});

function protectedNames(): string[] {
  return names.filter((name) =>
    kubectl.get(name, "quidditchindices")?.metadata.finalizers?.includes(indexFinalizer),
  );
}

function masterWith(leaderId: string, call?: KubeApi["call"]): FinalizerRelease {
  const { client } = kubectl;
  return new FinalizerRelease({
    controlPlane: { leader: () => ({ nodeId: leaderId, isSelf: leaderId === "m1" }) as LeaderView },
    kube: call === undefined ? client : ({ call } as KubeApi),
    clock: kubectl.leader.clock,
    log: silentLogger,
    namespace: "search",
    onBug: (thrown) => expect.fail(String(thrown)),
  });
}

async function stop(...masters: readonly FinalizerRelease[]): Promise<void> {
  const stopped = Promise.all(masters.map((master) => master.close()));
  await kubectl.pass(1_200);
  await stopped;
}

function response(status: number, message: string): Promise<KubeResponse> {
  return Promise.resolve({ status, body: { message }, retryAfterMs: 0, dateMs: undefined });
}

it("masters remove their own finalizer, and no other, in a terminating namespace", async () => {
  kubectl.patch("books-0", { metadata: { finalizers: ["example.com/other", indexFinalizer] } });
  kubectl.server.terminatingNamespaces.add("search");
  await stop(masterWith("m2"), masterWith("m2"));
  await kubectl.changeLeader();
  await kubectl.pass(10_000);
  expect(protectedNames()).toEqual([]);
  expect(kubectl.index("books-0").metadata.finalizers).toEqual(["example.com/other"]);
  for (const name of names) kubectl.delete(name);
  await kubectl.pass(10_000);
  expect(kubectl.names()).toEqual(["books-0"]);
  expect(kubectl.leader.plane.fixture.state.indices.size).toBe(names.length);
});

it.each([
  ["the leader removes", "m1", []],
  ["any master of a leaderless cluster removes", "", []],
  ["a follower does not remove", "m2", names],
])("%s index finalizers in a terminating namespace", async (_who, leaderId, left) => {
  masterWith(leaderId);
  await kubectl.pass(4_100);
  kubectl.server.terminatingNamespaces.add("search");
  await kubectl.pass(3_000);
  expect(protectedNames()).toEqual(left);
});

it("a master removes index finalizers in a terminating namespace despite concurrent changes", async () => {
  kubectl.leader.plane.setLeading(false);
  kubectl.server.terminatingNamespaces.add("search");
  kubectl.delete("books-1");
  const master = masterWith("", (method, path, options) => {
    if (method === "PATCH") kubectl.patch("books-2", { metadata: { annotations: { a: "b" } } });
    return kubectl.client.call(method, path, options);
  });
  await stop(master);
  expect(protectedNames()).toEqual([]);
});

it.each([
  ["a successful API response", 201, ""],
  ["an HTTP 401 error", 401, "Unauthorized"],
  [
    "an error about a user named 'terminated'",
    403,
    'User "terminated" cannot create resource "quidditchclusters" in the namespace "search"',
  ],
  ["a terminating CRD", 403, "create not allowed while custom resource definition is terminating"],
  ["an HTTP 404 error", 404, "404 page not found"],
  ["a terminating API server", 503, "the server is terminating"],
])("a master does not mistake %s for a terminating namespace", async (_, status, message) => {
  kubectl.leader.plane.setLeading(false);
  const master = masterWith("", (method, path, options) =>
    method === "POST" ? response(status, message) : kubectl.client.call(method, path, options),
  );
  await kubectl.pass(5_000);
  await stop(master);
  expect(protectedNames()).toEqual(names);
});

it.each([403, 409])(
  "a master still shuts down if its requests to remove finalizers get HTTP %i",
  async (status) => {
    kubectl.server.terminatingNamespaces.add("search");
    const master = masterWith("m2", (method, path, options) =>
      method === "PATCH" ? response(status, "") : kubectl.client.call(method, path, options),
    );
    await stop(master);
    expect(protectedNames()).toEqual(names);
  },
);

it("the leader restores a removed finalizer if the namespace is not terminating", async () => {
  kubectl.patch("books-0", { metadata: { finalizers: null } });
  await kubectl.pass(3_000);
  expect(protectedNames()).toEqual(names);
});
