/** Errors that can end a call of any method. */
import { MasterError } from "../../common/base/errors.js";

export function cancelledError(): MasterError {
  return new MasterError("cancelled", "the client cancelled the call");
}

export function notLeaderError(): MasterError {
  return new MasterError("not_leader", "this master is not the leader: try again");
}

/** Thrown by a handler that is safe to restart. `LeaderCalls` repeats it on the next leader. */
export class LeadershipEndedError extends MasterError {
  constructor() {
    super("not_leader", "this master is no longer the leader: try again");
  }
}

/** A stream that has already sent messages ends with `leader_lost`. */
export function stoppingError(code: "stopping" | "leader_lost"): MasterError {
  return new MasterError(code, "this member is stopping: use another one");
}
