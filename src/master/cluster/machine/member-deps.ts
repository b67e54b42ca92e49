/** The dependencies that a member needs on both backends, Raft and the Kubernetes API. */
import type { Clock } from "../../../common/base/clock.js";
import type { Logger } from "../../../common/base/log.js";
import type { Random } from "../../../common/base/random.js";

export interface MemberDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Runs the callback in the next iteration of the event loop. */
  readonly soon: (callback: () => void) => void;
  /** Returns 22 characters of base64url. */
  readonly newUuid: () => string;
  /** Ends the process with the exit code of the error. */
  readonly onFatal: (error: unknown) => void;
}
