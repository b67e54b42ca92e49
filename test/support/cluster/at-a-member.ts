/** Common operations on one member of a `SimCluster`. */
import { expect } from "vitest";

import { indexCreate } from "../state/commands.js";
import type { SimCluster } from "./sim-cluster.js";

const caller = { origin: "test", budgetMs: 8000 } as const;

/** Creates an index through the member. */
export async function write(members: SimCluster, at: number, name: string): Promise<void> {
  const { result } = await members.settle(members.plane(at).propose(indexCreate(name), caller));
  expect(result.ok).toBe(true);
}

/** Names the cluster at feature version 1, at which its members reject an empty disk. */
export async function nameWithoutSpares(members: SimCluster): Promise<void> {
  const { clusterUuid } = members.member(0);
  const command = { kind: "cluster.init", clusterName: "test", clusterUuid } as const;
  const { result } = await members.settle(members.plane(0).propose(command, caller));
  expect(result.ok).toBe(true);
  await members.agreement();
}

/** Ids of the voters as the member knows them. */
export function votersAt(members: SimCluster, at: number): readonly number[] {
  const known = members.transport(at).handlers.describe().members;
  return known.filter((one) => one.suffrage === "voter").map((one) => one.memberId);
}

export function indexNamesAt(members: SimCluster, at: number): string[] {
  return [...members.plane(at).local().state.indices.keys()].sort();
}

/** Waits until exactly the members at these places are voters, and have the same state. */
export async function untilAllVote(
  members: SimCluster,
  places: readonly number[] = members.members,
): Promise<void> {
  await members.until("all vote", () =>
    places.every((at) => {
      const voters = votersAt(members, at);
      const hasAll = places.every((place) => voters.includes(members.idOf(place)));
      return hasAll && voters.length === places.length;
    }),
  );
  await members.agreement(places);
}
