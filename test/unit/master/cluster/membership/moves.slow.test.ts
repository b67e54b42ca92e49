/** Members are identified by id and cluster, even if they are moved, exchanged or renamed. */
import { afterEach, describe, expect, it } from "vitest";

import { SimCluster } from "../../../../support/cluster/sim-cluster.js";
import { indexCreate } from "../../../../support/state/commands.js";

const caller = { origin: "test", budgetMs: 20_000 } as const;
const elsewhere = ["10.0.1.1:9300", "10.0.1.2:9300", "10.0.1.3:9300"];

let cluster: SimCluster | undefined;

afterEach(async () => {
  const last = cluster;
  cluster = undefined;
  await last?.close();
});

async function formed(size = 3): Promise<SimCluster> {
  cluster = await SimCluster.formed({ size });
  return cluster;
}

/** Stops all members and starts them with other addresses, which the new list of peers has. */
async function move(members: SimCluster, addresses: readonly string[]): Promise<void> {
  for (const at of members.founderIndexes) await members.stop(at);
  const peers = [...addresses].sort();
  for (const at of members.founderIndexes)
    await members.restart(at, { ...placed(addresses[at]), peers });
}

function placed(address = ""): { readonly peerAddress: string; readonly listenAddress: string } {
  return { peerAddress: address, listenAddress: address };
}

/** Returns the addresses of all members according to one member's log, ordered by place. */
function recorded(members: SimCluster, by: number): (string | undefined)[] {
  const known = members.transport(by).handlers.describe().members;
  return members.founderIndexes.map(
    (at) => known.find(({ nodeId }) => nodeId === `m${String(at + 1)}`)?.address,
  );
}

async function write(members: SimCluster, name: string, at = 0): Promise<void> {
  const { result } = await members.settle(members.plane(at).propose(indexCreate(name), caller));
  expect(result.ok).toBe(true);
}

describe("a three-member cluster", () => {
  it.each([
    ["all members move", elsewhere],
    ["the members rotate their addresses", ["10.0.0.2:9300", "10.0.0.3:9300", "10.0.0.1:9300"]],
    ["two members swap addresses", ["10.0.0.2:9300", "10.0.0.1:9300", "10.0.0.3:9300"]],
    ["one member takes another's old address", ["10.0.0.2:9300", elsewhere[1], elsewhere[2]]],
  ])("records the new member addresses without data loss if %s", async (_, to) => {
    const members = await formed();
    await write(members, "before");
    const ids = members.founderIndexes.map((at) => members.idOf(at));
    const addresses = to.map(String);
    await move(members, addresses);
    await members.leader();
    expect(members.founderIndexes.map((at) => members.idOf(at))).toEqual(ids);
    await members.waitForAgreement();
    expect(members.plane(1).local().state.indices.has("before")).toBe(true);
    await members.until("the log says where they are", () =>
      members.founderIndexes.every((at) => String(recorded(members, at)) === String(addresses)),
    );
    await write(members, "after", 2);
    await members.waitForAgreement();
    // From now on the log alone is enough.
    for (const at of members.founderIndexes) await members.stop(at);
    for (const at of members.founderIndexes)
      await members.restart(at, { ...placed(addresses[at]), peers: [] });
    await members.leader();
  });
});

describe("a member with a new address", () => {
  it("records that address without data loss if it is the only member", async () => {
    const members = await formed(1);
    await write(members, "before");
    await members.stop(0);
    await members.restart(0, placed(elsewhere[0]));
    await members.until("it is known", () => recorded(members, 0)[0] === elsewhere[0]);
    expect(members.plane(0).local().state.indices.has("before")).toBe(true);
  });

  it("forms a quorum with the leader while the third member is down", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [moved = 0, dead = 0] = members.others(leader);
    await members.stop(dead);
    await members.stop(moved);
    await members.restart(moved, placed(elsewhere[moved]));
    await members.leader([leader, moved]);
    await write(members, "after", moved);
    await members.until("it is known", () => recorded(members, leader)[moved] === elsewhere[moved]);
    // The third one has missed all of it.
    await members.restart(dead);
    await members.waitForAgreement();
    expect(recorded(members, dead)[moved]).toBe(elsewhere[moved]);
  });

  it("forms a quorum with another member that also has a new address", async () => {
    const members = await formed();
    const addresses = [members.addressOf(0), elsewhere[1] ?? "", elsewhere[2] ?? ""];
    for (const at of [1, 2]) await members.stop(at);
    for (const at of [1, 2])
      await members.restart(at, { ...placed(addresses[at]), peers: addresses });
    await members.stop(0);
    await members.leader([1, 2]);
    await members.restart(0);
    await members.until("all know", () => String(recorded(members, 0)) === String(addresses));
    await write(members, "after");
  });

  it("is never confused with an unrelated master that now has its old address", async () => {
    const members = await formed();
    const leader = await members.leader();
    const [moved = 0] = members.others(leader);
    const id = members.idOf(moved);
    await members.stop(moved);
    // Another cluster's member takes the address, and then the moved one comes back elsewhere.
    const stranger = { ...placed(members.addressOf(moved)), peers: [], clusterUuid: "another" };
    await members.restart(7, stranger);
    await members.until(
      "the stranger leads its own cluster",
      () => members.plane(7).leader().isSelf,
    );
    await members.pass(3000);
    expect(members.transport(leader).connectedAt(id)).toBeUndefined();
    expect(recorded(members, leader)[moved]).toBe(members.addressOf(moved));
    await members.restart(moved, placed(elsewhere[moved]));
    await members.until("it is known", () => recorded(members, leader)[moved] === elsewhere[moved]);
    await members.waitForAgreement();
    expect(members.member(7).clusterUuid).not.toBe(members.member(leader).clusterUuid);
  });
});

describe("the host name of a member", () => {
  it("is replaced by the member's IP address if DNS points to the wrong host", async () => {
    cluster = await SimCluster.formed({ size: 3, named: true });
    const members = cluster;
    const leader = await members.leader();
    const [moved = 0, other = 0] = members.others(leader);
    expect(recorded(members, leader)[moved]).toBe(members.namedAddressOf(moved));
    await members.stop(moved);
    members.network.addressesByName.set(members.namedAddressOf(moved), members.addressOf(other));
    await members.restart(moved);
    const address = members.addressOf(moved);
    await members.until("it is known", () => recorded(members, leader)[moved] === address);
    await members.waitForAgreement();
  });

  it("is not replaced by the member's IP address while DNS is correct", async () => {
    cluster = await SimCluster.formed({ size: 3, named: true });
    const members = cluster;
    const leader = await members.leader();
    const names = members.founderIndexes.map((at) => members.namedAddressOf(at));
    const [again = 0] = members.others(leader);
    await members.stop(again);
    await members.restart(again);
    await members.waitForAgreement();
    await members.pass(5000);
    expect(recorded(members, leader)).toEqual(names);
  });
});
