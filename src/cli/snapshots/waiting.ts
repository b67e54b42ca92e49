/** Timeouts for calls that access a repository, and the wait for operations that the leader runs. */
import { exitCode, FatalError } from "../../common/base/errors.js";
import { pause } from "../../common/host/pause.js";
import { type ChangeCall, isTemporary } from "../connection/call-failures.js";
import {
  callBudgetMs,
  changeCall,
  ProgressLines,
  type RunContext,
  withDefaultTimeout,
} from "../context.js";
import { pollPauseMs, pollSilenceMsMax, repositoryCallMs, stallHintMs } from "./limits.js";

interface Operation<State> {
  /** For example, `the restore`. */
  readonly name: string;
  readonly checkCommand: string;
  readonly read: (budgetMs: number) => Promise<State>;
  /** Returns undefined if the operation has ended. */
  readonly progressOf: (state: State) => string | undefined;
}

const stallHint = "still waiting. To check for problems: quidditch-admin status";

export function repositoryBudgetMs(context: RunContext): number {
  return callBudgetMs(withDefaultTimeout(context, repositoryCallMs));
}

export function repositoryChange(checkCommand: string, context: RunContext): ChangeCall {
  return changeCall(checkCommand, withDefaultTimeout(context, repositoryCallMs));
}

/** Prints progress until the operation has ended. An election does not end the wait. */
export async function waitFor<State>(
  { name, checkCommand, read, progressOf }: Operation<State>,
  context: RunContext,
): Promise<State> {
  const { clock, terminal, endMs = Infinity } = context;
  const note = `${name} continues. To see its progress: quidditch-admin ${checkCommand}`;
  terminal.interruptNote = note;
  const lines = new ProgressLines(context);
  let respondedMs = clock.monotonicMs();
  let last = { progress: "", sinceMs: respondedMs };
  while (clock.monotonicMs() < endMs) {
    try {
      const state = await read(Math.min(repositoryBudgetMs(context), repositoryCallMs));
      const progress = progressOf(state);
      if (progress === undefined) return state;
      respondedMs = clock.monotonicMs();
      if (progress !== last.progress) last = { progress, sinceMs: respondedMs };
      const isStalled = respondedMs - last.sinceMs >= stallHintMs;
      lines.report(name, isStalled ? stallHint : progress);
    } catch (thrown) {
      if (!isTemporary(thrown)) throw thrown;
      if (clock.monotonicMs() - respondedMs >= pollSilenceMsMax) {
        throw new FatalError(exitCode.temporary, `${thrown.message}\n${note}`);
      }
    }
    await pause(clock, pollPauseMs);
  }
  throw new FatalError(exitCode.temporary, `--timeout has passed, and ${note}`);
}
