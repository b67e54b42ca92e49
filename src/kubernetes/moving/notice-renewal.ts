/** Keeps the notice of a waiting Raft master (log/takeover-notice.ts) while that master is ready. */
import type { Clock } from "../../base/clock.js";
import { MasterError } from "../../base/errors.js";
import type { Logger } from "../../base/log.js";
import { pause } from "../../host/pause.js";
import { takeoverNoticeRenewMs } from "../limits.js";
import type { MasterIdentity } from "../log/master-list.js";
import type { TakeoverNotice } from "../log/takeover-notice.js";

export interface NoticeRenewalDeps {
  readonly notice: TakeoverNotice;
  readonly self: MasterIdentity;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Runs until the signal is aborted, and then tries to remove the notice. */
export async function renewNotice(
  isReady: () => boolean,
  signal: AbortSignal,
  { notice, self, clock, logger }: NoticeRenewalDeps,
): Promise<void> {
  let mayExist = false;
  let hasWarned = false;
  while (!signal.aborted) {
    try {
      if (isReady()) {
        mayExist = true;
        await notice.renew(self);
        hasWarned = false;
      }
    } catch (thrown) {
      if (!(thrown instanceof MasterError)) throw thrown;
      const text = `cannot report that this master is ready for the move: ${thrown.message}`;
      if (!hasWarned) logger.warn({ event: "move-waits", code: thrown.code }, text);
      hasWarned = true;
    }
    await pause(clock, takeoverNoticeRenewMs, signal);
  }
  // A notice that remains expires.
  if (mayExist) await notice.remove().catch(() => undefined);
}
