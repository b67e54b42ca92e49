/** A real API server behind a proxy that rejects one request of the leader with `Retry-After: 5`. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { ProcessLoop } from "../../support/cluster/process-loop.js";
import { KubernetesCluster } from "../../support/kubernetes/kubernetes-cluster.js";
import { apiServerSkipReason, RealServer } from "../../support/kubernetes/real-server.js";
import { RejectingProxy, type RecordedRequest } from "../../support/kubernetes/rejecting-proxy.js";
import { RealEnvironment, type ApiConnection } from "../../support/kubernetes/environments.js";
import { indexCreate } from "../../support/state/commands.js";

/** Gives each master its own proxy. */
class ProxiedWorld extends RealEnvironment {
  readonly proxies: RejectingProxy[] = [];
  readonly #server: RealServer;

  constructor(server: RealServer) {
    super(server);
    this.#server = server;
  }

  override async connect(lane: ProcessLoop): Promise<ApiConnection> {
    const proxy = await RejectingProxy.open(this.#server.access);
    this.proxies.push(proxy);
    const nothing = (): void => undefined;
    return { api: proxy.connect(lane.clock), cut: nothing, heal: nothing };
  }

  override close(): void {
    for (const proxy of this.proxies) proxy.close();
  }
}

if (apiServerSkipReason === undefined) describeRejections();
else {
  it("a leader keeps its Lease when a real API server rejects a request", (context) => {
    context.skip(apiServerSkipReason);
  });
}

function describeRejections(): void {
  let server: RealServer;

  beforeAll(async () => {
    server = await RealServer.start();
  }, 60_000);

  afterAll(async () => {
    await server.close();
  }, 60_000);

  describe("a leader on a real API server", () => {
    it.concurrent.each(["PUT leases", "POST quidditchlogs"])(
      "keeps its Lease and continues other requests while '%s' waits for Retry-After",
      async (kind) => {
        const world = new ProxiedWorld(server);
        const masters = await KubernetesCluster.start(world, { size: 2 });
        try {
          await expectOnlyOneToWait(masters, kind);
        } finally {
          await masters.close();
          world.close();
        }
      },
      60_000,
    );
  });
}

async function expectOnlyOneToWait(
  masters: KubernetesCluster<ProxiedWorld>,
  kind: string,
): Promise<void> {
  const { environment } = masters;
  const leader = await masters.leader();
  const { epoch } = masters.plane(leader).leader();
  const proxy = environment.proxies[leader];
  if (proxy === undefined) throw new Error("the leader has no proxy");
  let rejected: RecordedRequest | undefined;
  proxy.shouldReject = (request) => {
    if (rejected !== undefined || request.kind !== kind) return false;
    rejected = request;
    return true;
  };
  const writes: Promise<unknown>[] = [];
  for (let no = 0; no < 15; no += 1) {
    writes.push(masters.propose(leader, indexCreate(`index-${String(no)}`)));
    await environment.pass(500);
    expect(masters.plane(leader).leader()).toMatchObject({ isSelf: true, epoch });
  }
  await Promise.all(writes);
  const { path = "", atMs = Number.NaN } = rejected ?? {};
  const isSame = (one: RecordedRequest): boolean => one.kind === kind && one.path === path;
  const later = proxy.requests.filter((one) => one.atMs > atMs);
  expect(later.find(isSame)?.atMs).toBeGreaterThanOrEqual(atMs + 5000);
  const others = later.filter((one) => !isSame(one) && one.atMs < atMs + 5000);
  expect(others.length).toBeGreaterThanOrEqual(3);
}
