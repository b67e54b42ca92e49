/** The kinds of faults and operations in a plan. */

export const faultKinds = [
  "kill",
  "power",
  "powerInCall",
  "killAll",
  "powerAll",
  "pause",
  "isolate",
  "halves",
  "oneWay",
  "bridge",
  "lossy",
  "repeating",
  "slowWire",
  "clockJump",
  "slowDisk",
  "fullDisk",
  "failedSync",
  "transfer",
  "stop",
  "nodeKill",
  "nodePower",
  "nodeSilent",
  "nodeCut",
] as const;

/**
 * Faults for masters that are replaced: one that stays down until the calm, one that restarts with
 * an empty disk, and a pause of all machines at once.
 */
export const lossKinds = ["lose", "wipe", "suspend"] as const;

/** Changes of the members by an operator. They are numbered and dropped like faults. */
export const memberKinds = [
  "addMember",
  "removeMember",
  "replaceMember",
  "promoteMember",
  "transferTo",
] as const;

/** Kinds that plans of both modes add to their own faults. */
export type OperationKind = (typeof memberKinds)[number] | "nodeIntent" | "lateReplicas";

export type FaultKind =
  (typeof faultKinds)[number] | (typeof lossKinds)[number] | OperationKind | "killInForward";
