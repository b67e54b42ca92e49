/** The initial states of the search, and the bounds within which it visits every state. */
import { backendField } from "../../../src/common/model/model.js";
import { slotOf } from "./api.js";
import { type Budget, type Machine, ownUuid, ringSize, type World } from "./model.js";

export interface Scenario {
  readonly name: string;
  /**
   * - `raft`: the cluster runs on Raft, and the API is empty.
   * - `kubernetes`: it runs on the API.
   * - `unrecorded`: release 0.5 has copied the state and closed Raft.
   */
  readonly start: "raft" | "kubernetes" | "unrecorded";
  readonly podsCount: number;
  /** Masters that were started with --from-kubernetes. */
  readonly takersCount: number;
  /** An omitted kind of event does not occur. */
  readonly budget: Partial<Budget>;
}

export const scenarios: readonly Scenario[] = [
  {
    name: "to-kubernetes",
    start: "raft",
    podsCount: 1,
    takersCount: 0,
    budget: { writes: 1, requests: 1, cancels: 1, elections: 2, timeouts: 1 },
  },
  {
    name: "two-moves",
    start: "raft",
    podsCount: 1,
    takersCount: 0,
    budget: { writes: 1, requests: 2, cancels: 2, timeouts: 1, foundings: 1 },
  },
  {
    name: "to-raft",
    start: "kubernetes",
    podsCount: 2,
    takersCount: 2,
    budget: { writes: 2, requests: 2, cancels: 2 },
  },
  {
    name: "there-and-back",
    start: "raft",
    podsCount: 1,
    takersCount: 1,
    budget: { writes: 1, requests: 3, cancels: 1 },
  },
  {
    name: "begun-by-0.5",
    start: "unrecorded",
    podsCount: 1,
    takersCount: 0,
    budget: { writes: 1, cancels: 2, elections: 2, timeouts: 1 },
  },
  {
    name: "rewrites",
    start: "kubernetes",
    podsCount: 2,
    takersCount: 0,
    budget: { writes: 2, deletions: 2, rewrites: 2 },
  },
  {
    name: "everything",
    start: "raft",
    podsCount: 1,
    takersCount: 1,
    budget: { writes: 1, requests: 2, cancels: 1, deletions: 1, rewrites: 1 },
  },
];

const noBudget: Budget = {
  writes: 0,
  requests: 0,
  cancels: 0,
  elections: 0,
  timeouts: 0,
  deletions: 0,
  rewrites: 0,
  foundings: 0,
};

export function startOf({ start, podsCount, takersCount, budget }: Scenario): World {
  const cluster = {
    clusterUuid: ownUuid,
    version: 1,
    writesCount: 0,
    home: undefined,
    backendMove: undefined,
  };
  const open: Machine = { cluster, leader: { epoch: 1, memberId: 0 } };
  const closed: Machine = {
    ...open,
    cluster: { ...cluster, version: 2, ...backendField("kubernetes") },
  };
  const led: Machine = { ...closed, leader: { ...open.leader, ...backendField("kubernetes") } };
  const machine = start === "raft" ? open : closed;
  const raft = { machine, uncommitted: [], job: undefined, unrecorded: undefined };
  const inLog = start === "kubernetes" ? led : open;
  const first = slotOf(ringSize + 1, { kind: "epoch", leader: inLog.leader, moveId: 0 }, 0);
  const hasLog = start !== "raft";
  return {
    rafts: [
      start === "kubernetes" ? undefined : raft,
      ...Array.from({ length: takersCount }, () => undefined),
    ],
    pods: Array.from({ length: podsCount }, () => ({
      view: undefined,
      published: 0,
      isRewriting: false,
    })),
    slots: Array.from({ length: ringSize }, (_, place) =>
      hasLog && place === 1 ? first : undefined,
    ),
    snapshot: hasLog
      ? { position: ringSize, base: ringSize, checksum: undefined, machine: inLog }
      : undefined,
    leasePosition: 0,
    flights: [],
    budget: { ...noBudget, ...budget },
    acknowledged: {},
    cancelledMoveIds: [],
    wasDeleted: false,
  };
}
