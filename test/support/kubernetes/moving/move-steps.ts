/**
 * Steps and checks for tests that move the cluster state between Raft and the Kubernetes API.
 * `at` is the zero-based number of a master.
 */
import { assertDefined } from "../../../../src/common/base/assert.js";
import { MasterError } from "../../../../src/common/base/errors.js";
import type { Backend } from "../../../../src/common/model/model.js";
import type { PlaneWithTimeouts } from "../../cluster/with-timeouts.js";
import { indexCreate } from "../../state/commands.js";
import type { ModelServer } from "../model-server.js";
import type { MoveControls, TwoBackends } from "./two-backends.js";

export const noDeadline = { deadlineMs: undefined } as const;

/** Waits for a Raft leader, and returns its methods that start or cancel a move. */
export async function leaderMoveCommands(backends: TwoBackends): Promise<MoveControls> {
  const hasLeader = (): boolean => backends.raftLeader() >= 0;
  await backends.until("Raft has a leader", hasLeader);
  return assertDefined(backends.moves[backends.raftLeader()], "the leader must have move commands");
}

/** Returns true if all Raft masters report that the cluster state has moved to Kubernetes. */
export function isRaftClosed({ raft }: TwoBackends): boolean {
  return raft.founderIndexes.every((at) => raft.plane(at).leader().movedTo !== undefined);
}

/** Moves away from Raft, but cuts off the Kubernetes masters before one can lead. */
export async function moveWithoutKubernetesLeader(backends: TwoBackends): Promise<void> {
  const { raft, kubernetes } = backends;
  const subscription = raft.plane(await raft.leader()).onLeaderChange(({ movedTo }) => {
    if (movedTo !== undefined) for (const at of kubernetes.masterNumbers) kubernetes.cut(at);
  });
  const commands = await leaderMoveCommands(backends);
  await commands.move("kubernetes");
  await backends.until("Raft is closed", () => isRaftClosed(backends));
  subscription.close();
  await backends.pass(500);
}

/** Makes another Raft master the leader. */
export async function transferLeadership(backends: TwoBackends): Promise<void> {
  const { raft } = backends;
  const from = backends.raftLeader();
  const [to = 0] = raft.others(from);
  const transfer = { kind: "transfer", memberId: raft.idOf(to) } as const;
  await raft.settle(raft.admin(from).administer(transfer, { budgetMs: 5000 }));
  await backends.until("another master leads", () => backends.raftLeader() === to);
}

/** Returns true if the master of `plane` acknowledges the creation of the index `name`. */
export async function tryCreateIndex(
  backends: TwoBackends,
  plane: PlaneWithTimeouts,
  name: string,
): Promise<boolean> {
  const proposing = plane.propose(indexCreate(name), { budgetMs: 3000, origin: "test" });
  const isAcknowledged = proposing.then(
    ({ result }) => result.ok,
    () => false,
  );
  return backends.raft.settle(isAcknowledged);
}

/** Ends the network faults, and returns the backends that then acknowledge a write. */
export async function writableBackends(backends: TwoBackends): Promise<Backend[]> {
  const { raft, kubernetes } = backends;
  backends.interfere = undefined;
  kubernetes.heal();
  await backends.pass(12_000); // Longer than the 9 s of the Kubernetes leader's Lease.
  const onRaft = await tryCreateIndex(backends, raft.plane(0), "on-raft");
  const onKubernetes = await tryCreateIndex(backends, kubernetes.plane(0), "on-kubernetes");
  return [...(onRaft ? ["raft" as const] : []), ...(onKubernetes ? ["kubernetes" as const] : [])];
}

/** Resolves with "done" if the call succeeds, and with the error message if it fails. */
export function outcomeOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => "done",
    (thrown: unknown) => MasterError.from(thrown).message,
  );
}

/** Deletes all objects of these custom resources, given by their plural names. */
export function deleteObjects(server: ModelServer, ...plurals: readonly string[]): void {
  for (const plural of plurals) {
    const path = `/apis/quidditch.io/v1/namespaces/default/${plural}`;
    for (const { metadata } of server.respond("GET", path).body.items ?? []) {
      server.respond("DELETE", `${path}/${metadata?.name ?? ""}`);
    }
  }
}
