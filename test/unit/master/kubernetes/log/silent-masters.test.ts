/** After a restore of etcd, the masters that have the lost changes report late or never. */
import { afterEach, describe, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { MasterError } from "../../../../../src/common/base/errors.js";
import { masterRenewMs, masterSilentMs } from "../../../../../src/master/kubernetes/limits.js";
import { codeOf } from "../../../../integration/contract/control-plane.suite.js";
import { KubernetesCluster } from "../../../../support/kubernetes/kubernetes-cluster.js";
import type { Backup } from "../../../../support/kubernetes/model-server.js";
import { ModelEnvironment } from "../../../../support/kubernetes/environments.js";
import { indexCreate } from "../../../../support/state/commands.js";

const lagging = 2;
const witnesses = [0, 1];
let masters: KubernetesCluster<ModelEnvironment>;

afterEach(async () => {
  await masters.close();
});

async function start(): Promise<void> {
  masters = await KubernetesCluster.start(new ModelEnvironment(), { size: 3, ringSize: 64 });
  await masters.leader();
  await masters.environment.pass(masterRenewMs);
}

function create(at: number, name: string): Promise<string> {
  const caller = { origin: "test", budgetMs: 8000 };
  return masters.settle(codeOf(masters.plane(at).propose(indexCreate(name), caller)));
}

/** Returns "done", or the message of the error. */
function rewrite(at: number, acceptsDataLoss = false): Promise<string> {
  const rewriting = masters.member(at).log.rewriteLog({ deadlineMs: undefined, acceptsDataLoss });
  return masters.settle(
    rewriting.then(
      () => "done",
      (thrown: unknown) => MasterError.from(thrown).message,
    ),
  );
}

function remove(plural: string): void {
  const { server } = masters.environment;
  const path = `/apis/quidditch.io/v1/namespaces/default/${plural}`;
  for (const { metadata } of server.respond("GET", path).body.items ?? []) {
    server.respond("DELETE", `${path}/${metadata?.name ?? ""}`);
  }
}

/** Responds with `Retry-After: 30` until the returned function is called. */
function reject(at: number, pathPart: string): () => void {
  const client = assertDefined(masters.environment.clients[at], "the master has a client");
  const call = client.call.bind(client);
  const rejection = { status: 429, body: {}, retryAfterMs: 30_000, dateMs: undefined };
  client.call = (method, path, options) =>
    path.includes(pathPart) ? Promise.resolve(rejection) : call(method, path, options);
  return () => {
    client.call = call;
  };
}

async function restore(backup: Backup, downMs = 2100): Promise<void> {
  const { server } = masters.environment;
  server.stop();
  server.restore(backup);
  await masters.environment.pass(downMs);
  masters.heal();
  server.start();
}

/** The lagging master has applied "one", but not "two". The restore removes both. */
async function loseTwoWrites({ isListed = true } = {}): Promise<void> {
  await start();
  if (!isListed) remove("quidditchmasters");
  const backup = masters.environment.server.backup();
  await create(0, "one");
  await masters.environment.pass(masterRenewMs * 2);
  masters.cut(lagging);
  await create(0, "two");
  await restore(backup);
}

async function expectBothWrites(): Promise<void> {
  expect(await rewrite(0)).toBe("done");
  await masters.leader();
  await masters.untilAgreed();
  expect(masters.plane(lagging).local().state.indices.sortedKeys()).toEqual(["one", "two"]);
}

describe("rebuilding a damaged cluster state log without --accept-data-loss", () => {
  const cases = [50, 10_000, 3 * masterSilentMs].flatMap((afterMs) =>
    [true, false].map((isListed) => ({
      afterMs,
      isListed,
      listing: isListed ? "with" : "without",
    })),
  );

  it.each(cases)(
    "is rejected while other masters are unreachable " +
      "($afterMs ms after restoring an etcd backup $listing the list of masters)",
    async ({ afterMs, isListed }) => {
      await loseTwoWrites({ isListed });
      for (const at of witnesses) masters.cut(at);
      await masters.environment.pass(afterMs);
      expect(await rewrite(lagging)).toMatch(/have not reported their position .*: m0 .*, m1 /);
      masters.heal();
      await masters.environment.pass(5000);
      await expectBothWrites();
    },
  );

  it.each([450, 700])(
    "is rejected if masters with newer data respond %i ms late",
    async (delayMs) => {
      await loseTwoWrites();
      const slow = masters.environment.clients.slice(0, lagging);
      for (const { faults } of slow) faults.latencyMinMs = delayMs;
      await masters.environment.pass(50);
      expect(await rewrite(lagging)).not.toBe("done");
      for (const { faults } of slow) faults.latencyMinMs = 1;
      await masters.environment.pass(5000);
      await expectBothWrites();
    },
  );

  it.each([5000, 30_000, 3_600_000])(
    "still needs a reply from unreachable masters after the clock jumps back %i ms",
    async (backMs) => {
      await loseTwoWrites();
      const { server } = masters.environment;
      const answer = server.respond.bind(server);
      server.respond = (...request) => {
        const response = answer(...request);
        return { ...response, dateMs: (response.dateMs ?? 0) - backMs };
      };
      for (const at of witnesses) masters.cut(at);
      await masters.environment.pass(3000);
      expect(await rewrite(lagging)).toMatch(/have not reported their position/);
    },
  );

  it("still needs a reply from unreachable masters if the damage long went unnoticed", async () => {
    await loseTwoWrites();
    for (const at of witnesses) masters.cut(at);
    const end = reject(lagging, "/quidditchlogs");
    await masters.environment.pass(2 * masterSilentMs);
    end();
    await masters.environment.pass(masterSilentMs);
    expect(await rewrite(lagging)).toMatch(/have not reported their position/);
  });

  it("is rejected if a master that may hold newer entries has just crashed", async () => {
    await loseTwoWrites();
    masters.kill(1);
    await masters.environment.pass(5000);
    expect(await rewrite(0)).toMatch(/have not reported their position .*--accept-data-loss/);
    expect(await rewrite(0, true)).toBe("done");
  });

  it.each(["stopped", "killed"])(
    "needs no reply from a master that was %s long ago",
    async (how) => {
      await start();
      const backup = masters.environment.server.backup();
      await create(0, "one");
      if (how === "stopped") await masters.stop(1);
      else masters.kill(1);
      await masters.environment.pass(masterSilentMs + masterRenewMs);
      await restore(backup);
      await masters.environment.pass(1500);
      expect(await rewrite(0)).toBe("done");
    },
  );

  it("needs no reply from a master that crashed during an earlier, harmless etcd outage", async () => {
    await start();
    await create(0, "one");
    masters.kill(1);
    await restore(masters.environment.server.backup());
    await masters.environment.pass(masterSilentMs + 2 * masterRenewMs);
    remove("quidditchlogs");
    await masters.environment.pass(1500);
    expect(await rewrite(0)).toBe("done");
    await masters.restart(1);
    await masters.leader();
    await masters.untilAgreed();
    expect(masters.plane(1).local().state.indices.sortedKeys()).toEqual(["one"]);
  });
});

it.each([
  ["all requests", true],
  ["Lease requests", false],
])(
  "a lagging master rejects writes after an etcd restore, even if %s of another master were throttled",
  async (_, hasEnded) => {
    await start();
    masters.kill(0);
    await masters.leader();
    await create(lagging, "one");
    await masters.untilAgreed();
    const backup = masters.environment.server.backup();
    masters.cut(lagging);
    await create(1, "two");
    const end = reject(1, hasEnded ? "/" : "/leases");
    if (hasEnded) masters.environment.server.endWatches("closed");
    await masters.environment.pass(1100);
    end();
    await restore(backup);
    expect(await create(lagging, "fork")).toBe("no_leader");
  },
);
