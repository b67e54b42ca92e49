/**
 * Lets `member add` and `member replace` wait for a master that is still starting. The reasons are
 * recognized by their text, because members forward only the code and the text of a rejection.
 */
import { exitCode, FatalError } from "../../common/base/errors.js";
import { pause } from "../../common/host/pause.js";
import { ProgressLines, type RunContext } from "../context.js";
import { newMemberCallMs, newMemberRetryMs, oldProcessMsMax } from "../limits.js";

export interface AwaitedMember {
  readonly address: string;
  /** Node ID of the member that the new master replaces. */
  readonly replaces: string | undefined;
  /** Monotonic time at which the wait ends. */
  readonly endMs: number;
}

/** Repeats `send` while it fails because the master does not run yet. Throws its last error. */
export async function whenMemberRuns<Result>(
  send: () => Promise<Result>,
  member: AwaitedMember,
  context: RunContext,
): Promise<Result> {
  const { clock, terminal } = context;
  const progress = new ProgressLines(context);
  const oldProcessEndMs = clock.monotonicMs() + oldProcessMsMax;
  for (let isRetry = false; ; isRetry = true) {
    try {
      return await send();
    } catch (thrown) {
      if (!(thrown instanceof FatalError)) throw thrown;
      const nowMs = clock.monotonicMs();
      const isAwaited =
        thrown.message.includes(`no member responds at ${member.address}`) ||
        (nowMs < oldProcessEndMs && isOldProcess(thrown, member)) ||
        (isRetry && isTransient(thrown));
      // A call with less time could end without a result, and hide the reason.
      if (!isAwaited || nowMs + newMemberRetryMs + newMemberCallMs > member.endMs) throw thrown;
    }
    terminal.interruptNote = "nothing was changed";
    progress.report("starting", `waiting for the new master to respond at ${member.address}`);
    await pause(clock, newMemberRetryMs);
  }
}

/**
 * True if the master that had the address before may still be stopping. A master with an empty
 * disk also keeps the leader busy for moments, with its own requests for the place.
 */
function isOldProcess({ message }: FatalError, { address, replaces }: AwaitedMember): boolean {
  if (message.includes(`at ${address} was removed from this cluster`)) return true;
  if (replaces === undefined) return false;
  return message.includes(` ${replaces} at ${address} is already a member`) || isBusy(message);
}

function isTransient({ exit, details, message }: FatalError): boolean {
  return (exit === exitCode.temporary && details["isOutcomeUnknown"] !== true) || isBusy(message);
}

function isBusy(message: string): boolean {
  return message.startsWith("refused: another change");
}
