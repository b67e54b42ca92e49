/**
 * Master processes and a gRPC client for each, for end-to-end tests that stop and restart masters.
 * Module variables hold the cluster of the current test, so only one cluster can exist at a time.
 */
import { assertDefined } from "../../src/common/base/assert.js";
import { MasterClient } from "./master-client.js";
import { memberStatus, type MemberStatus } from "./member-status.js";
import { ProcessCluster } from "./process-cluster.js";
import { eventually } from "./processes.js";

let currentCluster: ProcessCluster | undefined;
let clients: MasterClient[] = [];

/** Ends all processes of the cluster. Must be called after each test. */
export async function closeMasters(): Promise<void> {
  for (const masterClient of clients) masterClient.close();
  clients = [];
  await currentCluster?.close();
  currentCluster = undefined;
}

/** Prepares a cluster of `size` masters, and a client for each, without starting a process. */
export async function prepareMasters(size = 3): Promise<ProcessCluster> {
  const cluster = await ProcessCluster.create(size);
  currentCluster = cluster;
  clients = cluster.configs.map((_, i) => new MasterClient(cluster.grpcAddress(i)));
  return cluster;
}

/** Returns the client of master `i`. Masters are numbered from 0. */
export function client(i: number): MasterClient {
  return assertDefined(clients[i], `there is a client ${String(i)}`);
}

/** Waits until master `i` knows a leader, and returns the number of that leader. */
export async function waitForLeader(cluster: ProcessCluster, i = 0): Promise<number> {
  const probe = async (): Promise<number | undefined> => {
    const state = await client(i).state("CONSISTENCY_LINEARIZABLE", 2000);
    const leaderId = state.master_node?.node_id;
    const leaderNumber = cluster.configs.findIndex(({ nodeId }) => nodeId === leaderId);
    return leaderNumber === -1 ? undefined : leaderNumber;
  };
  // This time includes the start of the masters, which is slow on a busy machine.
  return eventually("the master reports a leader", probe, 60_000);
}

/** Waits until the masters with these numbers have the same state. Returns their statuses. */
export function waitUntilConverged(
  cluster: ProcessCluster,
  masterNumbers: readonly number[],
): Promise<MemberStatus[]> {
  return eventually("the masters have the same cluster state", async () => {
    const ports = masterNumbers.map((i) => cluster.config(i).httpPort);
    const statuses = await Promise.all(ports.map((port) => memberStatus(port)));
    const first = statuses[0];
    const areEqual = statuses.every(
      (status) => status.version === first?.version && status.stateHash === first.stateHash,
    );
    return areEqual ? statuses : undefined;
  });
}
