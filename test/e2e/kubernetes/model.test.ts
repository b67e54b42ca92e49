import { describe, expect, it } from "vitest";
import { createRandom } from "../../../src/common/base/random.js";
import type { KubeResponse } from "../../../src/master/kubernetes/client/types.js";
import { VirtualClock } from "../../support/virtual-clock.js";
import { ModelClient } from "../../support/kubernetes/model-client.js";
import { ModelServer } from "../../support/kubernetes/model-server.js";
import { apiServerContract } from "./api-server.suite.js";

const path = "/apis/coordination.k8s.io/v1/namespaces/default/leases";

function open(seed = 1): { time: VirtualClock; server: ModelServer; client: ModelClient } {
  const time = VirtualClock.repeatable();
  const server = new ModelServer(() => time.wallMs());
  return {
    time,
    server,
    client: new ModelClient({ server, clock: time, random: createRandom(seed) }),
  };
}

apiServerContract("simulated", () => {
  const { time, server, client } = open();
  const until = async (what: string, probe: () => boolean): Promise<void> => {
    if (!(await time.advanceUntil(probe, 10_000))) throw new Error(`never: ${what}`);
  };
  return Promise.resolve({
    api: client,
    settle: async <T>(call: Promise<T>): Promise<T> => {
      let isSettled = false;
      const mark = (): void => {
        isSettled = true;
      };
      call.then(mark, mark);
      await until("the call is settled", () => isSettled);
      return call;
    },
    until,
    compact: () => {
      server.compact();
      return Promise.resolve();
    },
    close: () => {
      client.close();
      return Promise.resolve();
    },
  });
});

/** Creates a Lease of that name; the status that it was answered with, or the error's text. */
function create(client: ModelClient, name: string): Promise<number | string> {
  const body = {
    apiVersion: "coordination.k8s.io/v1",
    kind: "Lease",
    metadata: { name },
    spec: {},
  };
  return client.call("POST", path, { body, timeoutMs: 1000 }).then(
    ({ status }: KubeResponse) => status,
    (thrown: unknown) => String(thrown),
  );
}

describe("a connection to the simulated API server", () => {
  it("delivers a request after a partition heals, even if the request has timed out", async () => {
    const { time, server, client } = open();
    client.cut();
    const answer = create(client, "late");
    await time.advance(5000);
    expect(await answer).toContain("did not answer");
    expect(server.version).toBe(100);
    client.heal();
    await time.advance(10);
    expect(server.version).toBe(101);
  });

  it("loses requests and responses, and repeats requests, at the configured rates", async () => {
    const { time, server, client } = open();
    client.faults.requestLossRate = 1;
    const lost = create(client, "lost");
    await time.advance(2000);
    expect(await lost).toContain("did not answer");
    expect(server.version).toBe(100);
    Object.assign(client.faults, { requestLossRate: 0, responseLossRate: 1 });
    const unheard = create(client, "unheard");
    await time.advance(2000);
    expect(await unheard).toContain("did not answer");
    expect(server.version).toBe(101);
    Object.assign(client.faults, { responseLossRate: 0, repeatRate: 1 });
    const answers = Array.from({ length: 20 }, (_, at) => create(client, `twice-${String(at)}`));
    await time.advance(100);
    expect(new Set(await Promise.all(answers))).toEqual(new Set([201, 409]));
    expect(server.version).toBe(121);
  });

  it("fails all requests while the server is stopped", async () => {
    const { time, server, client } = open();
    const ends: (number | string)[] = [];
    client.watch(path, "100", { onObject: () => undefined, onEnd: (why) => ends.push(why) });
    await time.advance(10);
    server.stallEtcd();
    const waiting = create(client, "waiting");
    await time.advance(10);
    server.stop();
    expect(await waiting).toContain("reset");
    expect(ends).toEqual(["the connection was reset"]);
    const refused = create(client, "refused");
    await time.advance(10);
    expect(await refused).toContain("refused");
    server.start();
    server.resumeEtcd();
    const created = create(client, "created");
    await time.advance(10);
    expect(await created).toBe(201);
    expect(server.version).toBe(101);
  });

  it("receives status 429 with Retry-After when the server throttles requests", async () => {
    const { time, server, client } = open();
    server.requestsToThrottleCount = 1;
    const answer = client.call("GET", path, { timeoutMs: 1000 });
    await time.advance(10);
    expect(await answer).toMatchObject({ status: 429, retryAfterMs: 1000 });
  });

  it("injects the same faults when it has the same random seed", async () => {
    const run = async (seed: number): Promise<string> => {
      const { time, server, client } = open(seed);
      Object.assign(client.faults, { requestLossRate: 0.2, lateRate: 0.3, lateMaxMs: 3000 });
      const answers = Array.from({ length: 30 }, (_, at) => create(client, `n-${String(at)}`));
      await time.advance(5000);
      return JSON.stringify([await Promise.all(answers), [...server.backup().objects]]);
    };
    expect(await run(1)).toBe(await run(1));
    expect(await run(1)).not.toBe(await run(2));
  });
});

describe("the simulated API server", () => {
  it("restores a backup like etcd, with an optional bump of the resourceVersion", () => {
    const { server } = open();
    const lease = (name: string): string =>
      JSON.stringify({ apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata: { name } });
    server.respond("POST", path, lease("kept"));
    const backup = server.backup();
    server.respond("POST", path, lease("lost"));
    server.restore(backup);
    expect(server.respond("GET", `${path}/lost`).status).toBe(404);
    expect(server.respond("GET", `${path}/kept`).status).toBe(200);
    expect(server.version).toBe(backup.version);
    server.restore(backup, 1_000_000);
    expect(server.version).toBe(backup.version + 1_000_000);
  });

  it("returns 404 for resources whose CustomResourceDefinition or namespace was deleted", () => {
    const { server } = open();
    const logs = "/apis/quidditch.io/v1/namespaces/default/quidditchlogs";
    server.removeDefinition("quidditchlogs");
    expect(server.respond("GET", logs).status).toBe(404);
    server.removeNamespace("default");
    const lease = { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata: { name: "a" } };
    expect(server.respond("POST", path, JSON.stringify(lease)).status).toBe(404);
  });
});
