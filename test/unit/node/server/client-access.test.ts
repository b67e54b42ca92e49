import { expect, it } from "vitest";

import { ClientAccess } from "../../../../src/node/server/cluster/client-access.js";
import { accessCacheCountMax } from "../../../../src/node/server/limits.js";

const token = { connected: undefined, secret: "qm_a" };
const anonymous = { connected: undefined, secret: undefined };

interface FakeMaster {
  isDown: boolean;
  rejection: string;
  callsCount: number;
  nowMs: number;
}

function setUp(): { master: FakeMaster; access: ClientAccess } {
  const master = { isDown: false, rejection: "", callsCount: 0, nowMs: 0 };
  const clock = {
    monotonicMs: () => master.nowMs,
    wallMs: () => 0,
    after: () => ({ cancel() {} }),
  };
  const access = new ClientAccess(() => {
    master.callsCount += 1;
    if (master.isDown) return Promise.reject(new Error("refused"));
    return Promise.resolve({ name: "ann", roles: ["reader"], rejection: master.rejection });
  }, clock);
  return { master, access };
}

it("a node accepts a client's revoked token for at most 10 s", async () => {
  const { master, access } = setUp();
  await access.require(token, "Search", "read_documents");
  Object.assign(master, { rejection: "it was revoked", nowMs: 9999 });
  await access.require(token, "Search", "read_documents");
  expect(master.callsCount).toBe(1);
  master.nowMs = 10_000;
  await expect(access.callerOf(token)).rejects.toMatchObject({ code: "unauthenticated" });
});

it("a node accepts a cached client token during the first 10 min of a master outage", async () => {
  const { master, access } = setUp();
  await Promise.all([access.callerOf(token), access.callerOf(anonymous)]);
  master.isDown = true;
  await expect(access.callerOf({ ...token, secret: "qm_b" })).rejects.toThrow(
    "no master has confirmed",
  );
  for (master.nowMs = 10_000; master.nowMs < 600_000; master.nowMs += 10_000) {
    expect(await access.callerOf(token)).toMatchObject({ name: "ann", roles: ["reader"] });
  }
  await expect(access.callerOf(token)).rejects.toMatchObject({ code: "no_leader" });
  expect(await access.callerOf(anonymous)).toMatchObject({ roles: ["reader"] });
});

it.each([
  ["valid", "", "fulfilled"],
  ["revoked", "it was revoked", "rejected"],
])(
  "many unknown tokens in an outage do not change the result of a %s one",
  async (_, rejection, status) => {
    const { master, access } = setUp();
    await access.callerOf(token);
    Object.assign(master, { rejection, nowMs: 10_000 });
    await Promise.allSettled([access.callerOf(token)]);
    master.isDown = true;
    const secrets = Array.from({ length: accessCacheCountMax }, (__, at) => `qm_${at}`);
    await Promise.allSettled(secrets.map((secret) => access.callerOf({ ...token, secret })));
    expect(await Promise.allSettled([access.callerOf(token)])).toMatchObject([{ status }]);
  },
);
