/**
 * Steps and queries for tests with a `SimCluster` (Raft members in virtual time).
 * The parameter `at` selects a member by its zero-based position, which is not its member ID.
 */
import { expect } from "vitest";

import { indexCreate } from "../state/commands.js";
import type { SimCluster } from "./sim-cluster.js";

const callOptions = { origin: "test", budgetMs: 8000 } as const;

export async function createIndexAt(cluster: SimCluster, at: number, name: string): Promise<void> {
  const proposal = cluster.plane(at).propose(indexCreate(name), callOptions);
  const { result } = await cluster.settle(proposal);
  expect(result.ok).toBe(true);
}

/** Initializes the cluster without upgrading it, so that spares (standby learners) are disabled. */
export async function initWithoutSpares(cluster: SimCluster): Promise<void> {
  const { clusterUuid } = cluster.member(0);
  const command = { kind: "cluster.init", clusterName: "test", clusterUuid } as const;
  const { result } = await cluster.settle(cluster.plane(0).propose(command, callOptions));
  expect(result.ok).toBe(true);
  await cluster.waitForAgreement();
}

/** Returns the member IDs of the voters, according to member `at`. */
export function votersAt(cluster: SimCluster, at: number): readonly number[] {
  const members = cluster.transport(at).handlers.describe().members;
  return members.filter(({ suffrage }) => suffrage === "voter").map(({ memberId }) => memberId);
}

export function indexNamesAt(cluster: SimCluster, at: number): string[] {
  return [...cluster.plane(at).local().state.indices.keys()].sort();
}

/** Waits until the members at these positions are the only voters, and have the same state. */
export async function untilAllVote(
  cluster: SimCluster,
  positions: readonly number[] = cluster.founderIndexes,
): Promise<void> {
  await cluster.until("all vote", () =>
    positions.every((at) => {
      const voters = votersAt(cluster, at);
      const allAreVoters = positions.every((other) => voters.includes(cluster.idOf(other)));
      return allAreVoters && voters.length === positions.length;
    }),
  );
  await cluster.waitForAgreement(positions);
}
