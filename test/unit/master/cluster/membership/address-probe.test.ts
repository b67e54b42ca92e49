/** A slow, silent, outdated or wrong name server never makes a member lose its cluster. */
import { describe, expect, it } from "vitest";

import { AddressProbe } from "../../../../../src/master/cluster/raft-backend/membership/member-addresses.js";
import { nameLookupPatienceMs } from "../../../../../src/master/cluster/limits.js";
import type { PeerProbeResponse } from "../../../../../src/master/peers/types.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

/** The next answer of the name server; "silent" = it never answers. */
type Reply = readonly string[] | "fails" | "silent";

interface Scene {
  readonly clock: VirtualClock;
  reply: Reply;
  lookUpsCount: number;
  /** The addresses that answered a probe of `address`. */
  ask(address: string): Promise<readonly string[] | undefined>;
}

function scene(reply: Reply): Scene {
  const clock = new VirtualClock();
  const probe = new AddressProbe({
    clock,
    transport: {
      probe: (address) =>
        address.startsWith("10.0.0.")
          ? Promise.resolve({ memberId: 1 } as PeerProbeResponse)
          : Promise.reject(new Error("nobody")),
    },
    resolveHost: () => {
      one.lookUpsCount += 1;
      if (one.reply === "silent") return new Promise(() => undefined);
      return one.reply === "fails" ? Promise.reject(new Error("no")) : Promise.resolve(one.reply);
    },
  });
  const one: Scene = {
    clock,
    reply,
    lookUpsCount: 0,
    ask: async (address) => (await probe.probe(address))?.map((found) => found.address),
  };
  return one;
}

describe("probing a member's address", () => {
  it("queries every IP address that the host name resolves to", async () => {
    const one = scene(["192.0.2.1", "10.0.0.2", "10.0.0.3"]);
    expect(await one.ask("master-2:9300")).toEqual(["10.0.0.2:9300", "10.0.0.3:9300"]);
  });

  it("skips the name lookup if the address is an IP address", async () => {
    const one = scene("silent");
    expect(await one.ask("10.0.0.2:9300")).toEqual(["10.0.0.2:9300"]);
    expect(await one.ask("[::1]:9300")).toEqual([]);
    expect(one.lookUpsCount).toBe(0);
  });

  it.each([
    ["fails", "fails"],
    ["times out", "silent"],
    ["returns no address", []],
  ] as const)("uses the last resolved address if the name lookup %s", async (_, reply) => {
    const one = scene(["10.0.0.2"]);
    await one.ask("master-2:9300");
    one.reply = reply;
    const asked = one.ask("master-2:9300");
    one.clock.advanceSync(nameLookupPatienceMs);
    expect(await asked).toEqual(["10.0.0.2:9300"]);
  });

  it("starts no second DNS lookup while the first one hangs", async () => {
    const one = scene("silent");
    for (let n = 0; n < 3; n += 1) {
      const asked = one.ask("master-2:9300");
      one.clock.advanceSync(nameLookupPatienceMs);
      expect(await asked).toBeUndefined();
    }
    expect(one.lookUpsCount).toBe(1);
  });
});
