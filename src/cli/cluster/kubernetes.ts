/**
 * Implements `cluster move` (between Raft and Kubernetes mode), `cluster rewrite` (repair of the
 * log in Kubernetes mode), and the errors of `member` commands that Kubernetes mode does not
 * support. In this mode, the masters store their log in the Kubernetes API instead of replicating
 * it with Raft.
 */
import { exitCode, FatalError, refusedExit } from "../../common/base/errors.js";
import { pause } from "../../common/host/pause.js";
import type { MoveClusterResponse__Output } from "../../common/generated/quidditch/master/MoveClusterResponse.js";
import {
  changeCall,
  say,
  show,
  type CommandContext,
  type Timed,
  callBudgetMs,
  withDefaultTimeout,
} from "../context.js";
import {
  followCallMsMax,
  followIntervalMs,
  followTimeoutDefaultMs,
  moveCallMsMin,
  rewriteTimeoutDefaultMs,
} from "../limits.js";
import { MasterClient } from "../connection/master-client.js";
import { isTemporary } from "../connection/call-failures.js";

/** Time for which `cluster move` retries its first call, because an election may be running. */
const electionMs = 15_000;

export type MoveRequest =
  | { readonly to: "raft" | "kubernetes"; readonly move_id?: number }
  | { readonly cancel: true; readonly accept_data_loss?: true };

/** Repeats the request until the move or its cancellation is done, and prints the progress. */
export async function moveCluster(first: MoveRequest, given: CommandContext): Promise<void> {
  let request = first;
  const { clock, terminal, connection } = given;
  const startMs = clock.monotonicMs();
  const context = withDefaultTimeout(given, followTimeoutDefaultMs);
  terminal.interruptNote = interruptNoteOf(request, false);
  /** True if the move to Raft had not started at the last response. */
  let isWaiting = false;
  let endpoints = connection.endpoints;
  let lastText = "";
  let hasStarted = false;
  while (clock.monotonicMs() < context.endMs) {
    const response = await callMove(endpoints, request, context).catch((thrown: unknown) => {
      // A retry is safe, because the request is idempotent even across a change of leader.
      const isElecting = clock.monotonicMs() < startMs + electionMs;
      if (isTemporary(thrown) && (hasStarted || isElecting)) return undefined;
      throw thrown;
    });
    // If `ask` is not empty, it is the address of the master that must receive the next attempt.
    const redirect = response?.ask ?? "";
    endpoints = redirect === "" ? connection.endpoints : [redirect];
    hasStarted ||= response !== undefined;
    if (response !== undefined && redirect === "") {
      if (response.is_done) {
        show(response, () => [response.text], context);
        return;
      }
      if (!["", lastText].includes(response.text)) say(response.text, context);
      lastText = response.text;
      request = following(request, response);
      isWaiting = waitsForRaftMaster(request, response);
      terminal.interruptNote = interruptNoteOf(request, isWaiting);
      if (isWaiting) requireTimeToStart(lastText, context);
    }
    const leftMs = Math.max(0, context.endMs - clock.monotonicMs());
    if (redirect === "") await pause(clock, Math.min(followIntervalMs, leftMs));
  }
  throw unfinishedError(request, lastText, isWaiting);
}

function waitsForRaftMaster(request: MoveRequest, { home }: MoveClusterResponse__Output): boolean {
  return "to" in request && request.to === "raft" && home === "kubernetes";
}

/** Ends the wait before a call whose result would remain unknown. */
function requireTimeToStart(reason: string, { clock, endMs }: Timed<CommandContext>): void {
  if (endMs - clock.monotonicMs() >= followIntervalMs + moveCallMsMin) return;
  const text = `the move was not started (${reason}). Start that master, and repeat this command`;
  throw new FatalError(exitCode.temporary, text);
}

function interruptNoteOf(request: MoveRequest, isWaiting: boolean): string {
  if (!("to" in request)) return "the move may not be cancelled yet; repeat this command";
  return isWaiting
    ? "the move had not started at the last check; to check again: quidditch-admin status"
    : "the move continues; to cancel it: quidditch-admin cluster move --cancel";
}

function unfinishedError(request: MoveRequest, lastText: string, isWaiting: boolean): FatalError {
  if (isWaiting) {
    const text =
      "the master no longer responds, and the move may have started. Repeat this command";
    return new FatalError(exitCode.temporary, text);
  }
  const state = lastText === "" ? "" : ` (${lastText})`;
  const what = "to" in request ? "the move" : "the cancellation";
  const text = `${what} has not finished${state}. It continues. Repeat this command to follow it`;
  return new FatalError(exitCode.temporary, text);
}

/** With the ID of the move, a repeat cannot start another move after a cancellation. */
function following(request: MoveRequest, { move_id }: MoveClusterResponse__Output): MoveRequest {
  return "to" in request && move_id !== undefined ? { ...request, move_id } : request;
}

async function callMove(
  endpoints: readonly string[],
  request: MoveRequest,
  { clock, endMs, connection }: Timed<CommandContext>,
): Promise<MoveClusterResponse__Output> {
  const client = new MasterClient(endpoints, clock, connection.security);
  const budgetMs = Math.min(followCallMsMax, callBudgetMs({ clock, endMs }));
  try {
    // `read` sends any idempotent call, even one that changes the cluster.
    return await client.read("MoveCluster", { ...request, wait_for_master: true }, budgetMs);
  } finally {
    client.close();
  }
}

export async function rewriteLog(
  request: { readonly accept_data_loss?: true },
  given: CommandContext,
): Promise<void> {
  const context = withDefaultTimeout(given, rewriteTimeoutDefaultMs);
  // A damaged log leaves no leader, so this uses `changeNow`, which does not search for one. If the
  // outcome is unknown, the user is advised to run the command `status`.
  const response = await context.client.changeNow(
    "RewriteLog",
    request,
    changeCall("status", context),
  );
  const { log_position: position, version } = response;
  const origin = `position ${String(position)}, version ${String(version)}`;
  show(response, () => [`rebuilt the log from ${origin}; the other masters follow it`], context);
}

const alternatives = {
  add: "to start more masters: kubectl scale deployment quidditch-master --replicas=N",
  promote: "every master can become the leader",
  remove: "stop the master, or run: kubectl scale deployment quidditch-master --replicas=N",
  replace: "start the new master and stop the old one, in any order",
  update: "correct advertise_addr in the configuration of the master",
} as const;

export function noVotesError(command: keyof typeof alternatives): FatalError {
  const text = `'member ${command}' is not available in Kubernetes mode`;
  return new FatalError(refusedExit, `${text}: ${alternatives[command]}`);
}
