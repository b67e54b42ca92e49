/** Masters in Kubernetes mode while the API server rejects some of their requests. */
import { afterEach, describe, expect, it } from "vitest";
import type { KubeResponse } from "../../../../../src/master/kubernetes/client/types.js";
import { KubernetesCluster } from "../../../../support/kubernetes/kubernetes-cluster.js";
import { ModelEnvironment } from "../../../../support/kubernetes/environments.js";
import { indexCreate } from "../../../../support/state/commands.js";

let masters: KubernetesCluster<ModelEnvironment> | undefined;

afterEach(async () => {
  const open = masters;
  masters = undefined;
  await open?.close();
});

interface Request {
  /** For example `PUT leases`. */
  readonly kind: string;
  readonly path: string;
  readonly atMs: number;
}

type Reject = (request: Request) => Partial<KubeResponse> | undefined;

/** Starts masters, then rejects requests and records all of them. */
async function rejecting(
  size: number,
  reject: Reject,
): Promise<{ cluster: KubernetesCluster<ModelEnvironment>; requests: Request[] }> {
  const world = new ModelEnvironment();
  const cluster = await KubernetesCluster.start(world, { size });
  masters = cluster;
  await cluster.leader();
  await world.pass(2000);
  const { server, clock } = world;
  const requests: Request[] = [];
  const note = (method: string, path: string): Request => {
    const [pathname = ""] = path.split("?", 1);
    const plural = /namespaces\/default\/(\w+)/.exec(pathname)?.[1] ?? "";
    const request = { kind: `${method} ${plural}`, path: pathname, atMs: clock.monotonicMs() };
    requests.push(request);
    return request;
  };
  const answer = server.respond.bind(server);
  server.respond = (method, path, text) => {
    const rejection = reject(note(method, path));
    const body = { message: "rejected by the test" };
    if (rejection === undefined) return answer(method, path, text);
    return { status: 429, body, retryAfterMs: 0, dateMs: undefined, ...rejection };
  };
  const watch = server.watch.bind(server);
  server.watch = (path, from, watcher) => {
    const rejection = reject(note("WATCH", path));
    if (rejection === undefined) return watch(path, from, watcher);
    watcher.onEnd(rejection.status ?? 429, rejection.retryAfterMs);
    return () => undefined;
  };
  return { cluster, requests };
}

describe("the leader", () => {
  it.each(["PUT leases", "PUT quidditchmasters", "GET quidditchlogs", "POST quidditchlogs"])(
    "stays leader while one Kubernetes API request is throttled for 5 s (request: %s)",
    async (kind) => {
      let rejected: Request | undefined;
      const { cluster, requests } = await rejecting(1, (request) => {
        if (request.kind !== kind || rejected !== undefined) return undefined;
        rejected = request;
        return { retryAfterMs: 5000 };
      });
      const { epoch } = cluster.plane(0).leader();
      const write = cluster.propose(0, indexCreate("first"));
      for (let no = 0; no < 250; no += 1) {
        cluster
          .plane(0)
          .read("linearizable", { budgetMs: 90 })
          .catch(() => undefined);
        await cluster.environment.pass(100);
        expect(cluster.plane(0).leader()).toMatchObject({ isSelf: true, epoch });
      }
      await cluster.settle(write);
      const { path = "", atMs = Number.NaN } = rejected ?? {};
      const isSame = (one: Request): boolean => one.kind === kind && one.path === path;
      const later = requests.filter((one) => one.atMs > atMs);
      expect(later.find(isSame)?.atMs).toBeGreaterThanOrEqual(atMs + 5000);
      const others = later.filter((one) => !isSame(one) && one.atMs < atMs + 5000);
      expect(others.length).toBeGreaterThanOrEqual(4);
    },
  );
});

describe("a master", () => {
  const kinds = ["WATCH quidditchlogs", "GET quidditchlogs", "POST quidditchlogs", "GET leases"];
  const answers: readonly (readonly [string, Partial<KubeResponse>])[] = [
    ["HTTP 429 with Retry-After", { status: 429, retryAfterMs: 1000 }],
    ["HTTP 429", { status: 429 }],
    ["HTTP 500 with Retry-After", { status: 500, retryAfterMs: 1000 }],
    ["HTTP 500", { status: 500 }],
    ["HTTP 503", { status: 503 }],
  ];

  it.each(kinds.flatMap((kind) => answers.map(([name, answer]) => [kind, name, answer] as const)))(
    "retries '%s' at most once per second if the API server keeps returning %s",
    async (rejectedKind, _, answer) => {
      const { cluster, requests } = await rejecting(1, ({ kind }) =>
        kind === rejectedKind ? answer : undefined,
      );
      cluster.environment.server.endWatches("closed by the server");
      const write = cluster.propose(0, indexCreate("one")).catch(() => undefined);
      await cluster.environment.pass(3000);
      requests.length = 0;
      await cluster.environment.pass(10_000);
      await cluster.settle(write);
      const counts = new Map<string, number>();
      for (const { kind, path } of requests) {
        counts.set(`${kind} ${path}`, (counts.get(`${kind} ${path}`) ?? 0) + 1);
      }
      // Reads of the log continue for both the Lease and the watch.
      expect(Math.max(...counts.values())).toBeLessThanOrEqual(22);
      const rejected = [...counts].filter(([request]) => request.startsWith(rejectedKind));
      const retriesCount = Math.max(0, ...rejected.map(([, count]) => count));
      expect(retriesCount).toBeGreaterThan(0);
      expect(retriesCount).toBeLessThanOrEqual(12);
    },
  );
});

describe("a master whose connections the API server refuses", () => {
  it("makes at most 45 attempts in 10 s", async () => {
    const { cluster } = await rejecting(1, () => undefined);
    const { server, clients } = cluster.environment;
    let attempts = 0;
    for (const client of clients) {
      const call = client.call.bind(client);
      client.call = (...request) => {
        attempts += 1;
        return call(...request);
      };
    }
    server.stop();
    await cluster.environment.pass(2000);
    attempts = 0;
    await cluster.environment.pass(10_000);
    expect(attempts).toBeLessThanOrEqual(45);
    expect(attempts).toBeGreaterThan(10);
    server.start();
    await cluster.leader();
  });
});
