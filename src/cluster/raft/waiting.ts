/** Records why a member waits to take part in a cluster, and which leader it has reached. */
import { noClusterYetPrefix } from "../member.js";
import type { FormationStep } from "./recovery/formation.js";

export class Waiting {
  /** The reason for the operator, or undefined if the member does not wait. */
  because: string | undefined;
  /** Node ID of a leader that responded to the last probes of this member. */
  leaderId: string | undefined;
  /**
   * True while this member waits to be added to another master's cluster of one, even without
   * --join.
   */
  mayBeAdded = false;

  readonly onWait = (why: string): void => {
    this.because = `${noClusterYetPrefix}${why}`;
  };

  readonly onFormationWait = (step: Extract<FormationStep, { kind: "wait" }>): void => {
    this.onWait(step.why);
    this.leaderId = step.leaderId;
    this.mayBeAdded ||= step.joins === true;
  };
}
