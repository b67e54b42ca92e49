/** Records why a member waits to take part in a cluster, and which leader it has reached. */
import { noClusterYetPrefix } from "../member.js";
import type { BootstrapStep } from "./recovery/cluster-bootstrap.js";

export class Waiting {
  #because: string | undefined;
  #leaderId: string | undefined;
  /**
   * True while this member waits to be added to another master's cluster of one, even without
   * --join.
   */
  mayBeAdded = false;

  /** The reason for the operator, or undefined if the member does not wait. */
  get because(): string | undefined {
    return this.#because;
  }

  /** Node ID of a leader that responded to the last probes of this member. */
  get leaderId(): string | undefined {
    return this.#leaderId;
  }

  /** Forgets the leader, because it has responded only while the last reason was valid. */
  setReason(because: string | undefined): void {
    this.#because = because;
    this.#leaderId = undefined;
  }

  readonly onWait = (why: string): void => {
    this.setReason(`${noClusterYetPrefix}${why}`);
  };

  readonly onBootstrapWait = (step: Extract<BootstrapStep, { kind: "wait" }>): void => {
    this.onWait(step.why);
    this.#leaderId = step.leaderId;
    this.mayBeAdded ||= step.joins === true;
  };
}
