/** A cluster of real masters with a client for each, for tests that stop and restart masters. */
import { MasterClient } from "./master-client.js";
import { memberStatus, type MemberStatus } from "./member-status.js";
import { ProcessCluster } from "./process-cluster.js";
import { eventually } from "./processes.js";

let cluster: ProcessCluster | undefined;
let clients: MasterClient[] = [];

/** Ends all processes of the cluster. Each test file calls this after each test. */
export async function closeMasters(): Promise<void> {
  for (const one of clients) one.close();
  clients = [];
  await cluster?.close();
  cluster = undefined;
}

/** Prepares a cluster of `size` masters, and a client for each. It starts no process. */
export async function prepare(size = 3): Promise<ProcessCluster> {
  const made = await ProcessCluster.create(size);
  cluster = made;
  clients = made.places.map((_, i) => new MasterClient(made.grpcAddress(i)));
  return made;
}

/** The client that is connected to member `i`. */
export function client(i: number): MasterClient {
  const found = clients[i];
  if (found === undefined) throw new Error(`there is no client ${String(i)}`);
  return found;
}

/** Position of the leader, according to member `i`. */
export async function leaderOf(made: ProcessCluster, i = 0): Promise<number> {
  return eventually("a leader is named", async () => {
    const state = await client(i).state("CONSISTENCY_LINEARIZABLE", 2000);
    const at = made.places.findIndex((place) => place.nodeId === state.master_node?.node_id);
    return at === -1 ? undefined : at;
  });
}

/** Waits until all given members have applied the same version; returns their statuses. */
export function converged(
  made: ProcessCluster,
  members: readonly number[],
): Promise<MemberStatus[]> {
  return eventually("all members have applied the same", async () => {
    const all = await Promise.all(members.map((i) => memberStatus(made.place(i).httpPort)));
    const first = all[0];
    const same = all.every(
      (one) => one.version === first?.version && one.stateHash === first.stateHash,
    );
    return same ? all : undefined;
  });
}
