/**
 * Implements `node rollout`, which restarts all data nodes in sets that are safe to stop together.
 * A run is one invocation of the command. Before it restarts a node, it stores an announcement: the
 * same entry in the cluster state that `node restart` creates (a restart intent). The `reason` text
 * of an announcement contains the ID of the run, so the announcement serves as a lock on the node.
 * A record in the cluster settings lets a later run continue where an earlier one stopped.
 *
 * Invariant: a run restarts a node only while it holds the node's announcement, and only after a
 * safety check that started after it announced the whole set. The check treats the copies on all
 * announced nodes as unavailable. So if the sets of two runs are not safe to stop together, the
 * check fails for at least one of the runs. `#announce` has a different check for a set that causes
 * downtime (`--allow-downtime`).
 */
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";

import { counted } from "../../common/base/counted.js";
import {
  type ExitCode,
  exitCode,
  FatalError,
  refusedExit,
  rolloutFinishedExit,
  unhealthyExit,
} from "../../common/base/errors.js";
import { pause } from "../../common/host/pause.js";
import type { Baseline, RolloutRecord } from "../../common/model/rollout-record.js";
import {
  callBudgetMs,
  type CommandContext,
  confirmed,
  ProgressLines,
  show,
  warn,
} from "../context.js";
import { ownViewMs, rolloutLimits, rolloutPlaceholders } from "../limits.js";
import {
  nodesText,
  RolloutCluster,
  type RolloutContext,
  type RolloutNode,
  type Snapshot,
} from "./rollout-cluster.js";
import { recordOf } from "./rollout-record.js";
import {
  acceptAdvice,
  isPending,
  lostNodesStep,
  RolloutSteps,
  type RestartStep,
  type SetRules,
  type Step,
  type WaitStep,
} from "./rollout-steps.js";
import { orDash, renderTable, span, timeText } from "../output/table.js";

export interface RolloutOptions extends SetRules {
  /** Program and arguments, with placeholders. Empty: only announce and print the next set. */
  readonly command: readonly string[];
  /** Maximum time for the restart of a set. */
  readonly expiresInMs: number;
  readonly isCancel: boolean;
  readonly takesOver: boolean;
  readonly acceptsHealth: boolean;
}

export interface RolloutDeps {
  readonly runId: string;
  /** Resolves with the failure reason, or undefined on success. The signal kills the program. */
  readonly execute: (words: readonly string[], signal: AbortSignal) => Promise<string | undefined>;
}

/**
 * Prefixes of the reason in an announcement. A run with COMMAND uses `runPrefix`, and regularly
 * changes one reason to show that it is active (a renewal). A run without COMMAND uses
 * `scriptPrefix`, prints the set for the user's script to restart, and exits.
 */
const runPrefix = "rollout, run ";
const scriptPrefix = "rollout, script ";

export async function rollOut(options: RolloutOptions, context: CommandContext): Promise<ExitCode> {
  // Finds the other masters, because the one at the given endpoint may fail during the rollout.
  await context.client.discover(Math.min(ownViewMs, callBudgetMs(context) / 2));
  return runRollout(options, context, { runId: randomBytes(4).toString("hex"), execute });
}

/** The child process writes directly to stderr, without a pipe, so that it can outlive this one. */
function execute(words: readonly string[], signal: AbortSignal): Promise<string | undefined> {
  const [program = "", ...args] = words;
  return new Promise((resolve) => {
    const child = spawn(program, args, { stdio: ["ignore", 2, 2], signal });
    child.unref();
    child.on("error", (error: NodeJS.ErrnoException) => {
      resolve(
        `could not be started: ${error.code === "ENOENT" ? `${program} not found` : error.message}`,
      );
    });
    child.on("exit", (code, name) => {
      if (code === 0) resolve(undefined);
      else if (code === null) resolve(`was terminated by ${String(name)}`);
      else resolve(`exited with status ${String(code)}`);
    });
  });
}

export async function runRollout(
  options: RolloutOptions,
  given: RolloutContext,
  deps: RolloutDeps,
): Promise<ExitCode> {
  const clusterBeforePrompt = new RolloutCluster(given);
  const snapshot = await clusterBeforePrompt.snapshot();
  if (options.isCancel) return cancel(clusterBeforePrompt, snapshot, given);
  const stored = recordOf(snapshot.stored);
  requirePlainNames([...snapshot.nodes.values()]);
  const context = await confirmRollout(options, { snapshot, stored }, given);
  const cluster = new RolloutCluster(context);
  // The cluster may have changed during the confirmation prompt.
  const current = await cluster.snapshot();
  const existing = recordOf(current.stored);
  if (stored !== undefined && existing === undefined) throw endedElsewhere();
  let record = existing ?? {
    owner: context.userName,
    startedAtMs: Math.round(context.clock.wallMs()),
    processes: new Map([...current.nodes.values()].map((node) => [node.nodeId, node.process])),
    ...(await baselineOf(cluster, current, current.nodes.keys())),
  };
  if (existing !== undefined && options.acceptsHealth) {
    record = { ...existing, ...(await baselineOf(cluster, current, existing.processes.keys())) };
  }
  if (!options.isDryRun) {
    context.terminal.interruptNote = "to continue the rollout, run this command again";
    if (record !== existing) await cluster.store(record, current);
  }
  return new Rollout({ options, context, cluster, ...deps }, record, current).run();
}

function endedElsewhere(): FatalError {
  return new FatalError(refusedExit, "another command has cancelled or finished the rollout");
}

async function baselineOf(
  cluster: RolloutCluster,
  { nodes }: Snapshot,
  nodeIds: Iterable<string>,
): Promise<Baseline> {
  const { count, newestIndexAtMs } = await cluster.missingCopies(Infinity);
  return {
    downNodes: [...nodeIds].filter((nodeId) => nodes.get(nodeId)?.isUp !== true),
    redShardsCount: (await cluster.advice([]))?.already_down_count ?? 0,
    missingCopiesCount: count,
    newestIndexAtMs,
  };
}

async function confirmRollout(
  { command, isDryRun }: RolloutOptions,
  { snapshot, stored }: { readonly snapshot: Snapshot; readonly stored: RolloutRecord | undefined },
  context: RolloutContext,
): Promise<RolloutContext> {
  const all = [...snapshot.nodes.values()];
  if (stored !== undefined) {
    const { owner, startedAtMs, processes } = stored;
    const done = `${String(restartedIn(snapshot, stored).length)} of ${String(processes.size)}`;
    const start = `that ${orDash(owner)} started at ${timeText(startedAtMs)}`;
    context.terminal.err(`continuing the rollout ${start}: ${done} nodes are restarted`);
  } else if (all.length === 0) {
    throw new FatalError(refusedExit, "there is nothing to restart: no data node is registered");
  } else {
    context.terminal.err(`new rollout of ${counted(all.length, "data node")}`);
  }
  if (isDryRun || (stored !== undefined && command.length === 0)) return context;
  const count = all.filter((node) => stored === undefined || isPending(node, stored)).length;
  const action = command.length === 0 ? "Start a rollout of" : "Restart";
  return confirmed(`${action} ${counted(count, "data node")}?`, context);
}

function restartedIn({ nodes }: Snapshot, record: RolloutRecord): string[] {
  return [...record.processes.keys()].filter((nodeId) => {
    const node = nodes.get(nodeId);
    return node !== undefined && !isPending(node, record);
  });
}

/** Rejects shell syntax: nodes choose their own names, and ssh passes the names to a shell. */
function requirePlainNames(nodes: readonly RolloutNode[]): void {
  const texts = nodes.flatMap(({ nodeId, host }) => [nodeId, host]);
  const unsafe = texts.find((text) => !/^[\w:][\w.:@-]*$/.test(text));
  if (unsafe === undefined) return;
  const text =
    `a data node has the ID or host ${JSON.stringify(unsafe)}, which is not safe in a command. ` +
    "Register it with letters, digits and _ . : @ - only, starting with a letter or a digit";
  throw new FatalError(refusedExit, text);
}

function commandFor(command: readonly string[], node: RolloutNode): string[] {
  const values: Record<string, string> = { node: node.nodeId, host: node.host };
  return command.map((word) =>
    word.replace(rolloutPlaceholders, (_, name: string) => values[name] ?? ""),
  );
}

/**
 * Removes the stored record (rollout-record.ts) and the `scriptPrefix` announcements of nodes that
 * are up, but keeps the other announcements, because their nodes may still be restarting.
 */
async function cancel(
  cluster: RolloutCluster,
  snapshot: Snapshot,
  context: RolloutContext,
): Promise<ExitCode> {
  context.terminal.interruptNote = "the rollout may have been cancelled";
  await cluster.store(undefined, snapshot);
  const stillAnnounced: string[] = [];
  for (const [nodeId, reason] of snapshot.restarts) {
    const isUp = snapshot.nodes.get(nodeId)?.isUp === true;
    if (isUp && reason.startsWith(scriptPrefix)) await cluster.release(nodeId);
    else if (isOfRollout(reason)) stillAnnounced.push(nodeId);
  }
  const isCancelled = snapshot.stored.size > 0;
  const sentence = isCancelled ? "cancelled the rollout" : "there is no rollout to cancel";
  show({ is_cancelled: isCancelled }, () => [sentence], context);
  if (stillAnnounced.length > 0) {
    const text =
      `the restart of ${nodesText(stillAnnounced)} stays announced until it expires, and until then ` +
      "no new copies go there. When a node is back: quidditch-admin node include NODE";
    warn([text], context);
  }
  return exitCode.clean;
}

function isOfRollout(reason: string): boolean {
  return reason.startsWith(runPrefix) || reason.startsWith(scriptPrefix);
}

interface Run extends RolloutDeps {
  readonly options: RolloutOptions;
  readonly context: RolloutContext;
  readonly cluster: RolloutCluster;
}

interface Job {
  readonly nodeId: string;
  readonly aborter: AbortController;
  /** Undefined while the command runs. */
  end?: { readonly atMs: number; readonly failure: string | undefined };
}

class Rollout {
  readonly #run: Run;
  readonly #lines: ProgressLines;
  readonly #reason: string;
  /**
   * Announcement reasons that existed when this run started. An active run changes a reason at each
   * renewal, so a reason of another run that is not in this set shows that the other run is active.
   */
  readonly #initialReasons: ReadonlySet<string>;
  #record: RolloutRecord;
  #snapshot: Snapshot;
  /** Monotonic time just before the first announcement of the current set. */
  #announcedAtMs = 0;

  constructor(run: Run, record: RolloutRecord, snapshot: Snapshot) {
    this.#run = run;
    this.#lines = new ProgressLines(run.context);
    this.#reason = `${run.options.command.length > 0 ? runPrefix : scriptPrefix}${run.runId}`;
    this.#initialReasons = new Set(snapshot.restarts.values());
    this.#record = record;
    this.#snapshot = snapshot;
  }

  async run(): Promise<ExitCode> {
    const { options, cluster } = this.#run;
    const hasCommand = options.command.length > 0;
    for (let set = await this.#nextSet(); set.length > 0; set = await this.#nextSet()) {
      if (!hasCommand || options.isDryRun) {
        this.#show(set);
        return exitCode.clean;
      }
      await this.#restart(set);
    }
    if (!options.isDryRun) await cluster.store(undefined, this.#snapshot);
    this.#show([]);
    return hasCommand ? exitCode.clean : rolloutFinishedExit;
  }

  /** Waits for the next set and announces it. Empty if the rollout is finished. */
  async #nextSet(): Promise<readonly RolloutNode[]> {
    const { options, cluster, context } = this.#run;
    const steps = new RolloutSteps(cluster, context.clock, options);
    let waiting = { cause: "", sinceMs: 0 };
    for (;;) {
      const startMs = this.#nowMs();
      await this.#refresh();
      const step = await this.#nextStep(steps);
      if (step.kind === "finished") return [];
      if (step.kind === "restart") {
        requirePlainNames(step.nodes);
        if (options.isDryRun || (await this.#announce(step))) return step.nodes;
      }
      const { cause, text, stop } = step.kind === "wait" ? step : conflictStep;
      if (cause !== waiting.cause) waiting = { cause, sinceMs: startMs };
      if (stop !== undefined && startMs - waiting.sinceMs >= stop.afterMs) {
        throw new FatalError(stop.exit, stop.text);
      }
      await this.#wait(cause, text);
    }
  }

  async #refresh(): Promise<void> {
    const { cluster, options } = this.#run;
    this.#snapshot = await cluster.snapshot();
    if (options.isDryRun) return;
    const record = recordOf(this.#snapshot.stored);
    if (record === undefined) throw endedElsewhere();
    this.#record = record;
  }

  async #nextStep(steps: RolloutSteps): Promise<Step> {
    const { nodes, restarts } = this.#snapshot;
    const announced = [...restarts].filter(([nodeId, reason]) => {
      const isKnownDown = this.#record.downNodes.includes(nodeId) && !nodes.get(nodeId)?.isUp;
      return !isKnownDown && isOfRollout(reason);
    });
    const lost = lostNodesStep(this.#snapshot, this.#record);
    if (announced.length === 0) return lost ?? steps.next(this.#snapshot, this.#record);
    steps.expectRecoveries();
    const step = this.#otherRunStep(announced) ?? (await this.#earlierSetStep(announced));
    return lost ?? step;
  }

  /** Returns a wait step while the run that announced these nodes may still be active. */
  #otherRunStep(announced: readonly (readonly [string, string])[]): WaitStep | undefined {
    const { options, cluster } = this.#run;
    const others = announced.filter(
      ([, reason]) => reason.startsWith(runPrefix) && !reason.startsWith(this.#reason),
    );
    if (others.some(([, reason]) => !this.#initialReasons.has(reason))) {
      const text = "another rollout is running. To see its nodes:\n  quidditch-admin node intents";
      throw new FatalError(refusedExit, text);
    }
    const { takeOverMs } = rolloutLimits;
    const hasEnded = options.takesOver || cluster.reachableMs >= takeOverMs;
    if (others.length === 0 || hasEnded) return undefined;
    const text = `waiting ${span(takeOverMs)} to be sure that the previous run has ended`;
    return { kind: "wait", cause: "other run", text };
  }

  /**
   * Returns the next step for nodes that a rollout has already announced: restarts those that still
   * need it and that this run may take over, or else waits.
   */
  async #earlierSetStep(announced: readonly (readonly [string, string])[]): Promise<Step> {
    const { options, cluster } = this.#run;
    const down: string[] = [];
    const leftToScript: string[] = [];
    const toRestart: RolloutNode[] = [];
    for (const [nodeId, reason] of announced) {
      const node = this.#snapshot.nodes.get(nodeId);
      // The user's script (see `scriptPrefix`) does not renew announcements, so only --take-over
      // can confirm that the script has ended.
      const canTakeOver =
        reason.startsWith(runPrefix) ||
        reason === this.#reason ||
        (options.takesOver && this.#initialReasons.has(reason));
      if (node?.isUp !== true) down.push(nodeId);
      else if (!isPending(node, this.#record)) {
        if (!options.isDryRun) await cluster.release(nodeId);
      } else if (canTakeOver) toRestart.push(node);
      else leftToScript.push(nodeId);
    }
    if (toRestart.length > 0)
      return { kind: "restart", nodes: toRestart.slice(0, options.nodesCountMax) };
    if (down.length > 0) {
      return { kind: "wait", cause: "down", text: `waiting for ${nodesText(down)} to return` };
    }
    if (leftToScript.length === 0)
      return { kind: "wait", cause: "back", text: "checking the nodes that have returned" };
    const text =
      `the restart of ${nodesText(leftToScript)} was announced, but has not happened. ` +
      "Restart these nodes, or add --take-over to repeat this set";
    return {
      kind: "wait",
      cause: `idle ${String(leftToScript.length)}`,
      text: `waiting for a script to restart ${nodesText(leftToScript)}`,
      stop: { afterMs: rolloutLimits.stopWaitMs, exit: refusedExit, text },
    };
  }

  /**
   * Announces the restart of each node of the set, then checks the set again. Removes these
   * announcements and returns false if the set is no longer safe, if a node has restarted
   * meanwhile, or if this run did not get every announcement.
   */
  async #announce({ nodes, causesDowntime }: RestartStep): Promise<boolean> {
    const { cluster, options } = this.#run;
    const nodeIds = nodes.map(({ nodeId }) => nodeId);
    await this.#expectBack(nodeIds);
    this.#announcedAtMs = this.#nowMs();
    for (const nodeId of nodeIds) {
      const replaces = this.#snapshot.restarts.get(nodeId) ?? this.#reason;
      const announcement = { reason: this.#reason, replaces, expiresInMs: options.expiresInMs };
      if (!(await cluster.announce(nodeId, announcement))) break;
    }
    this.#snapshot = await cluster.snapshot();
    const held = nodeIds.filter((nodeId) => this.#holds(nodeId));
    const isUnchanged = nodes.every(
      ({ nodeId, process }) => this.#snapshot.nodes.get(nodeId)?.process === process,
    );
    if (held.length === nodes.length && isUnchanged) {
      const others = [...this.#snapshot.restarts.keys()].filter(
        (nodeId) => !held.includes(nodeId) && !this.#record.downNodes.includes(nodeId),
      );
      // A set that causes downtime cannot pass the safety check, so the only condition for such a
      // set is that no other node of the rollout is announced.
      const isSafe = causesDowntime
        ? !others.some((nodeId) => this.#record.processes.has(nodeId))
        : await this.#isSafe(nodeIds);
      if (isSafe) return true;
    }
    for (const nodeId of held) await cluster.release(nodeId);
    return false;
  }

  /** Runs do not wait for the nodes in `downNodes`, so a node leaves that list before its restart. */
  async #expectBack(nodeIds: readonly string[]): Promise<void> {
    const downNodes = this.#record.downNodes.filter((nodeId) => !nodeIds.includes(nodeId));
    if (downNodes.length === this.#record.downNodes.length) return;
    this.#record = { ...this.#record, downNodes };
    await this.#run.cluster.store(this.#record, this.#snapshot);
  }

  /** A new shard without a started copy prevents the restart, because it may start inside the set. */
  async #isSafe(nodeIds: readonly string[]): Promise<boolean> {
    const advice = await this.#run.cluster.advice(nodeIds);
    return (
      advice?.together.length === nodeIds.length &&
      advice.already_down_count <= this.#record.redShardsCount
    );
  }

  #holds(nodeId: string): boolean {
    return this.#snapshot.restarts.get(nodeId)?.startsWith(this.#reason) === true;
  }

  /** Runs the command for all nodes at once, and waits until they are back. */
  async #restart(set: readonly RolloutNode[]): Promise<void> {
    const { options, context, cluster } = this.#run;
    const zone = set[0]?.zone ? ` in zone ${set[0].zone}` : "";
    const names = set.map(({ nodeId }) => nodeId).join(", ");
    context.terminal.err(`restarting ${counted(set.length, "node")}${zone}: ${names}`);
    const open = new Set(set.map((node) => this.#start(node)));
    const failed: string[] = [];
    const endMs = this.#announcedAtMs + options.expiresInMs;
    let renewedAtMs = this.#nowMs();
    while (open.size > 0) {
      const nodeIds = [...open].map(({ nodeId }) => nodeId);
      if (this.#nowMs() >= endMs) throw this.#overdue([...open]);
      await this.#wait(`set ${names}`, `waiting for ${nodesText(nodeIds)} to restart`);
      // Lists ended commands before the read, because only a later read shows their effect.
      const ended = [...open].filter((job) => job.end !== undefined);
      this.#snapshot = await cluster.snapshot();
      for (const job of ended) {
        const outcome = await this.#outcomeOf(job);
        if (outcome !== "open") open.delete(job);
        if (outcome === "failed") failed.push(job.nodeId);
      }
      if (this.#nowMs() - renewedAtMs < rolloutLimits.renewIntervalMs) continue;
      renewedAtMs = this.#nowMs();
      await this.#renew([...open], endMs);
    }
    if (failed.length === 0) return;
    const text = `the restart of ${nodesText(failed)} failed. To continue, run this command again`;
    throw new FatalError(refusedExit, text);
  }

  #start(node: RolloutNode): Job {
    const { options, context, execute: run } = this.#run;
    const job: Job = { nodeId: node.nodeId, aborter: new AbortController() };
    const { signal } = job.aborter;
    const end = (failure: string | undefined): void => {
      job.end = { atMs: this.#nowMs(), failure };
      if (failure === undefined || signal.aborted) return;
      context.terminal.err(`${node.nodeId}: the command ${failure}`);
    };
    run(commandFor(options.command, node), signal).then(end, (thrown: unknown) => {
      end(`could not be started: ${String(thrown)}`);
    });
    return job;
  }

  /** Returns "open" while it is too early to decide whether the restart has succeeded. */
  async #outcomeOf({ nodeId, end }: Job): Promise<"open" | "restarted" | "failed"> {
    const { cluster, context } = this.#run;
    const node = this.#snapshot.nodes.get(nodeId);
    const isUp = node?.isUp === true;
    const sinceEndMs = this.#nowMs() - (end?.atMs ?? Infinity);
    const hasFailed = end?.failure !== undefined;
    // A failed command may have stopped the node, and the leader needs time to notice that.
    if (hasFailed && sinceEndMs < rolloutLimits.settleMs) return "open";
    if (hasFailed || (isUp && !isPending(node, this.#record))) {
      if (isUp && this.#holds(nodeId)) await cluster.release(nodeId);
      return hasFailed ? "failed" : "restarted";
    }
    if (!isUp || sinceEndMs < rolloutLimits.stopWaitMs) return "open";
    // The announcement stays, because the command may have scheduled the restart.
    context.terminal.err(`${nodeId}: the command succeeded, but the node was not restarted`);
    return "failed";
  }

  /**
   * Changes the reason of one announcement, as a heartbeat for other runs. The announcement still
   * expires at the monotonic time `endMs`.
   */
  async #renew(open: readonly Job[], endMs: number): Promise<void> {
    const nodeId = open.map((job) => job.nodeId).find((one) => this.#holds(one));
    const expiresInMs = endMs - this.#nowMs();
    if (nodeId === undefined || expiresInMs < rolloutLimits.settleMs) return;
    const seconds = Math.round((this.#nowMs() - this.#announcedAtMs) / 1_000);
    const reason = `${this.#reason}, for ${String(seconds)} s`;
    const replaces = this.#snapshot.restarts.get(nodeId) ?? reason;
    await this.#run.cluster.announce(nodeId, { reason, replaces, expiresInMs });
  }

  #overdue(open: readonly Job[]): FatalError {
    const limit = `within ${span(this.#run.options.expiresInMs)} (--expires)`;
    const names = (jobs: readonly Job[]): string => nodesText(jobs.map((job) => job.nodeId));
    const hung = open.filter((job) => job.end === undefined);
    for (const job of hung) job.aborter.abort();
    if (hung.length > 0) {
      const text = `the command for ${names(hung)} did not finish ${limit}, and was sent SIGTERM`;
      return new FatalError(refusedExit, `${text}. To continue, run this command again`);
    }
    const down = open.filter((job) => this.#snapshot.nodes.get(job.nodeId)?.isUp !== true);
    if (down.length > 0) {
      return new FatalError(
        unhealthyExit,
        `${names(down)} did not return ${limit}. ${acceptAdvice}`,
      );
    }
    return new FatalError(refusedExit, `the command did not restart ${names(open)} ${limit}`);
  }

  /** @throws FatalError if `--timeout` ends before the next check. */
  async #wait(cause: string, text: string): Promise<void> {
    const { context, options } = this.#run;
    const { checkIntervalMs } = rolloutLimits;
    if (options.isDryRun)
      throw new FatalError(exitCode.temporary, `no set of nodes can be restarted yet: ${text}`);
    if (this.#nowMs() + 2 * checkIntervalMs > (context.endMs ?? Infinity)) {
      const advice = "To continue, run this command again";
      throw new FatalError(exitCode.temporary, `timed out while ${text}. ${advice}`);
    }
    this.#lines.report(cause, text);
    await pause(context.clock, checkIntervalMs);
  }

  #show(set: readonly RolloutNode[]): void {
    const { context } = this.#run;
    const { processes } = this.#record;
    const restarted = new Set(restartedIn(this.#snapshot, this.#record));
    const remaining = [...processes.keys()].filter((nodeId) => !restarted.has(nodeId));
    const isFinished = set.length === 0;
    const result = {
      is_finished: isFinished,
      nodes: set.map(({ nodeId, host, zone }) => ({ node_id: nodeId, host, zone })),
      restarted_count: restarted.size,
      not_restarted: remaining,
    };
    const columns = ["NODE", "HOST", "ZONE"];
    const rows = set.map(({ nodeId, host, zone }) => [nodeId, host, orDash(zone)]);
    const total = `restarted ${String(restarted.size)} of ${counted(processes.size, "data node")}`;
    show(result, () => (isFinished ? [total] : renderTable(columns, rows)), context);
    if (isFinished && remaining.length > 0) {
      warn([`not restarted, because they are down or have left: ${nodesText(remaining)}`], context);
    }
  }

  #nowMs(): number {
    return this.#run.context.clock.monotonicMs();
  }
}

const conflictStep: WaitStep = {
  kind: "wait",
  cause: "conflict",
  text: "choosing another set of nodes, because the cluster has changed",
};
