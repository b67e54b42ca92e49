/**
 * Records in the cluster state that Go coordination nodes call the data nodes, so that the fact
 * survives a change of leader and restarts of the nodes. Steady calls cause one change per hour.
 */
import {
  coordinationTimes,
  endsAddressChange,
  isLaterCall,
} from "../../state/nodes/coordination-nodes.js";
import type { NodeRecord } from "../../../common/model/model.js";
import { isEnabled } from "../../state/versions.js";
import type { Session } from "../session.js";

export type CoordinationCallsDeps = Pick<Session, "controlPlane" | "view" | "proposer" | "epoch">;

export class CoordinationCalls {
  readonly #deps: CoordinationCallsDeps;
  #isProposalPending = false;

  constructor(deps: CoordinationCallsDeps) {
    this.#deps = deps;
  }

  /** Each probe repeats the report, so a skipped or failed proposal needs no retry. */
  note(node: NodeRecord, ageMs: number): void {
    const { view, controlPlane, proposer, epoch } = this.#deps;
    if (this.#isProposalPending || ageMs >= coordinationTimes.activeMs) return;
    if (!isEnabled(view.state, "coordinationDelays")) return;
    const callAtMs = controlPlane.nowMs() - ageMs;
    if (!isLaterCall(view.state, callAtMs) && !endsAddressChange(node, callAtMs)) return;
    this.#isProposalPending = true;
    const { nodeId, incarnation } = node;
    proposer.submit({ kind: "node.coordinationCall", epoch, nodeId, incarnation, ageMs }, () => {
      this.#isProposalPending = false;
    });
  }
}
