/** The search for other members also shows their cluster to masters whose disks were erased. */
import { expect, it } from "vitest";

import { memberSearchIntervalMs } from "../../../../../src/master/cluster/limits.js";
import { MemberFinder } from "../../../../../src/master/cluster/raft-backend/membership/member-addresses.js";
import type { PeerProbeResponse } from "../../../../../src/master/peers/types.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

it("peer discovery keeps probing a configured address even if a removed member responds there", async () => {
  const clock = new VirtualClock();
  const probed: string[] = [];
  const finder = new MemberFinder({
    selfId: 1,
    clusterUuid: "c",
    peers: ["master-1:9300", "master-2:9300", "master-3:9300"],
    known: () => ({
      members: [1, 2].map((memberId) => ({
        memberId,
        nodeId: `m${String(memberId)}`,
        address: `10.0.0.${String(memberId)}:9300`,
      })),
      removed: [3],
    }),
    transport: {
      connectedAt: (memberId) => (memberId === 2 ? "10.0.0.2:9300" : undefined),
      onFound: () => undefined,
    },
    probe: {
      probe: (address) => {
        probed.push(address);
        const memberId = Number(address.charAt("master-".length));
        const bootstrapRecord = { clusterUuid: "c", members: [] };
        const response = { memberId, bootstrapRecord } as unknown as PeerProbeResponse;
        return Promise.resolve([{ address, response }]);
      },
    },
    clock,
    onFatal: (error) => {
      throw error;
    },
  });
  finder.start();
  for (let round = 0; round < 3; round += 1) {
    clock.advanceSync(memberSearchIntervalMs);
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
  }
  finder.close();
  const [own, connected, removed] = ["master-1:9300", "master-2:9300", "master-3:9300"];
  expect(probed).toEqual([own, connected, removed, removed, removed]);
});

it("peer discovery treats an old address as obsolete only if no peer still uses it", () => {
  const clock = new VirtualClock();
  const probed: unknown[] = [];
  const finder = new MemberFinder({
    selfId: 1,
    clusterUuid: "c",
    peers: ["listed:9300"],
    formerAddresses: ["listed:9300", "member:9300", "former:9300"],
    known: () => ({
      members: [{ memberId: 2, nodeId: "m2", address: "member:9300" }],
      removed: [],
    }),
    transport: { connectedAt: () => undefined, onFound: () => undefined },
    probe: {
      probe: (address, notice) => {
        probed.push([address, notice?.isFormerAddress === true]);
        return Promise.resolve([]);
      },
    },
    clock,
    onFatal: (error) => {
      throw error;
    },
  });
  finder.start();
  for (let round = 0; round < 2; round += 1) clock.advanceSync(memberSearchIntervalMs);
  finder.close();
  const round = [
    ["listed:9300", false],
    ["member:9300", false],
    ["former:9300", true],
  ];
  expect(probed).toEqual([...round, ...round]);
});
