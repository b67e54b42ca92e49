/** Situations and checks that several tests of moves need. */
import { assertDefined } from "../../../../src/base/assert.js";
import { MasterError } from "../../../../src/base/errors.js";
import type { Backend } from "../../../../src/state/model/model.js";
import type { BudgetedPlane } from "../../cluster/budgeted.js";
import { indexCreate } from "../../state/commands.js";
import type { ModelServer } from "../model-server.js";
import type { HarnessMove, TwoBackends } from "./two-backends.js";

export const noDeadline = { deadlineMs: undefined } as const;

export async function leaderMove(homes: TwoBackends): Promise<HarnessMove> {
  await homes.until("Raft has a leader", () => homes.leading() >= 0);
  return assertDefined(homes.moves[homes.leading()], "each master has its move commands");
}

export function isClosed({ raft }: TwoBackends): boolean {
  return raft.members.every((at) => raft.plane(at).leader().movedTo !== undefined);
}

/** Closes Raft, and cuts the masters in Kubernetes mode off the API before they can lead. */
export async function closeWithoutLeader(homes: TwoBackends): Promise<void> {
  const { raft, kubernetes } = homes;
  const subscription = raft.plane(await raft.leader()).onLeaderChange(({ movedTo }) => {
    if (movedTo !== undefined) for (const at of kubernetes.places) kubernetes.cut(at);
  });
  await (await leaderMove(homes)).move("kubernetes");
  await homes.until("Raft is closed", () => isClosed(homes));
  subscription.close();
  await homes.pass(500);
}

export async function transferLeadership(homes: TwoBackends): Promise<void> {
  const { raft } = homes;
  const from = homes.leading();
  const [to = 0] = raft.others(from);
  const transfer = { kind: "transfer", memberId: raft.idOf(to) } as const;
  await raft.settle(raft.admin(from).administer(transfer, { budgetMs: 5000 }));
  await homes.until("another master leads", () => homes.leading() === to);
}

/** Returns true if the master acknowledged a new index with this name. */
export async function acknowledges(
  homes: TwoBackends,
  plane: BudgetedPlane,
  name: string,
): Promise<boolean> {
  const proposing = plane.propose(indexCreate(name), { budgetMs: 3000, origin: "test" });
  return homes.raft.settle(
    proposing.then(
      ({ result }) => result.ok,
      () => false,
    ),
  );
}

/** Ends the network faults, and returns the sides that then acknowledge a write. */
export async function writingSides(homes: TwoBackends): Promise<Backend[]> {
  homes.interfere = undefined;
  homes.kubernetes.heal();
  await homes.pass(12_000);
  const onRaft = await acknowledges(homes, homes.raft.plane(0), "on-raft");
  const onApi = await acknowledges(homes, homes.kubernetes.plane(0), "on-kubernetes");
  return [...(onRaft ? ["raft" as const] : []), ...(onApi ? ["kubernetes" as const] : [])];
}

/** Resolves with the message of the error, or "done". */
export function outcomeOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => "done",
    (thrown: unknown) => MasterError.from(thrown).message,
  );
}

export function deleteObjects(server: ModelServer, ...plurals: readonly string[]): void {
  for (const plural of plurals) {
    const path = `/apis/quidditch.io/v1/namespaces/default/${plural}`;
    for (const { metadata } of server.answer("GET", path).body.items ?? []) {
      server.answer("DELETE", `${path}/${metadata?.name ?? ""}`);
    }
  }
}
