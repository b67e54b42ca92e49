/** The record of a move between Raft and the Kubernetes API, as the cluster state stores it. */
import { boolean, type Codec, natural, object, oneOf, optional, string } from "./codec.js";

const movePhases = ["copying", "closed", "cancelling", "cancelled", "refused", "finished"] as const;

/** A move of the cluster to the other backend. backend-move.ts describes its phases. */
export interface BackendMove {
  /** Version of the state after the request, so a later move has a higher ID. */
  readonly id: number;
  readonly to: "raft" | "kubernetes";
  readonly phase: (typeof movePhases)[number];
  /** Start of the phase. */
  readonly atMs: number;
  /** Reason why the masters ended the move, for operators. Absent if an operator cancelled it. */
  readonly reason?: string;
  /** True if the move is to be cancelled even if the log on the Kubernetes API is incomplete. */
  readonly acceptsDataLoss?: boolean;
}
export const backendMoveCodec: Codec<BackendMove> = object<BackendMove>({
  id: natural,
  to: oneOf("raft", "kubernetes"),
  phase: oneOf(...movePhases),
  atMs: natural,
  reason: optional(string),
  acceptsDataLoss: optional(boolean),
});
