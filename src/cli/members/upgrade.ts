/**
 * Implements `upgrade check` and `upgrade finish`, and the upgrade note in `member list`. The
 * feature version of a cluster is a number that decides which features the masters may use, and
 * `upgrade finish` raises it.
 */

import { FatalError, refusedExit } from "../../common/base/errors.js";
import { unreachableReason } from "../../common/base/status-text.js";
import { pause } from "../../common/host/pause.js";
import type { ListMembersResponse__Output } from "../../common/generated/quidditch/master/ListMembersResponse.js";
import type { Member__Output } from "../../common/generated/quidditch/master/Member.js";
import type { Members__Output } from "../../common/generated/quidditch/master/Members.js";
import type { Upgrade__Output } from "../../common/generated/quidditch/master/Upgrade.js";
import type { UpgradeObstacle__Output } from "../../common/generated/quidditch/master/UpgradeObstacle.js";
import { rejection, isTemporary } from "../connection/call-failures.js";
import {
  callBudgetMs,
  changeCall,
  confirmed,
  ProgressLines,
  show,
  type CommandContext,
} from "../context.js";
import {
  catchUpEntriesCountMax,
  catchUpPollMs,
  catchUpMs,
  followIntervalMs,
  masterSilentMs,
  ownViewMs,
} from "../limits.js";
import type { LocalView } from "../connection/master-client.js";
import { idOf, isOnKubernetes, isVoter } from "./members-view.js";
import { obstaclesTo, stopOrder, type ClusterFacts, type Obstacle } from "./stop-rules.js";

export async function finishUpgrade(given: CommandContext): Promise<void> {
  const { client } = given;
  const before = await client.read("GetUpgrade", {}, callBudgetMs(given));
  // This command checks that all masters support the new feature version, because a leader of an
  // older release can accept a version that it does not know, and would then exit.
  const lacking = before.upgrade?.waits_for ?? [];
  if (lacking.length > 0) throw rejection(lackingText(lacking));
  const question =
    "Older releases cannot read the data directories afterwards. Finish the upgrade?";
  const context = before.upgrade?.can_finish === true ? await confirmed(question, given) : given;
  const response = await client.changeNow("FinishUpgrade", {}, changeCall("member list", context));
  const previousVersion = before.upgrade?.feature_version;
  const lines = response.upgrade === null ? [] : [finishedText(response.upgrade, previousVersion)];
  show(response, () => lines, context);
}

function lackingText(lacking: readonly UpgradeObstacle__Output[]): string {
  const reasons = lacking.map(({ node_id: nodeId, feature_version: version }) =>
    version === undefined
      ? `${nodeId} is not connected`
      : `${nodeId} supports feature versions up to ${String(version)}`,
  );
  return (
    `cannot finish the upgrade: ${reasons.join("; ")}. Start the new release on every master. ` +
    "To remove a lost master: quidditch-admin member remove MEMBER"
  );
}

function finishedText(
  { feature_version: currentVersion }: Upgrade__Output,
  previousVersion: number | undefined,
): string {
  return previousVersion === currentVersion
    ? `nothing to finish: feature version ${String(currentVersion)} is the newest that the masters support`
    : `finished the upgrade: feature version ${String(currentVersion)}. Older releases can no longer join`;
}

export function upgradeLines(upgrade: Upgrade__Output | null): string[] {
  if (upgrade === null || upgrade.newest_feature_version <= upgrade.feature_version) return [];
  const { feature_version: currentVersion, newest_feature_version: newest, waits_for } = upgrade;
  const state = `feature version ${String(currentVersion)}; ${String(newest)} is available`;
  if (upgrade.can_finish) {
    return ["", `The upgrade is not finished (${state}). Run: quidditch-admin upgrade finish`];
  }
  const names = waits_for.map(({ node_id: nodeId }) => nodeId).join(", ");
  return ["", `The upgrade is not finished (${state}). It waits for ${names}.`];
}

interface CheckResult {
  readonly may_stop: boolean;
  /** The master that was checked, or empty if there is no leader. */
  readonly node_id: string;
  /** The masters to upgrade, in this order. */
  readonly members: readonly {
    readonly node_id: string;
    readonly is_leader: boolean;
    /** Omitted if the master does not report its release. */
    readonly release?: string;
  }[];
  readonly obstacles: readonly Obstacle[];
}

const leaderless: CheckResult = {
  may_stop: false,
  node_id: "",
  members: [],
  obstacles: [{ text: "there is no leader. To see why: quidditch-admin status", passes: true }],
};

/**
 * Checks whether a master can be stopped now. Without a member, checks the next one to upgrade.
 *
 * @throws FatalError with the exit code 1 if it must keep running, and 75 if no master responds.
 */
export async function checkUpgrade(
  { member, waitMs }: { readonly member: string | undefined; readonly waitMs: number },
  context: CommandContext,
): Promise<void> {
  const { clock } = context;
  const startMs = clock.monotonicMs();
  const endMs = startMs + waitMs;
  // --timeout limits each attempt, and --wait limits the total time of all attempts.
  const attemptMs = context.endMs === undefined ? undefined : context.endMs - startMs;
  const progress = new ProgressLines(context);
  for (;;) {
    const nowMs = clock.monotonicMs();
    const isLast = nowMs + followIntervalMs >= endMs;
    const attempt = attemptMs === undefined ? context : { ...context, endMs: nowMs + attemptMs };
    const result = await checkOnce(member, attempt).catch(rethrowUnlessTemporary);
    if (result instanceof FatalError) {
      // Retries temporary errors, because elections and starting masters are normal in an upgrade.
      if (isLast) throw result;
    } else if (isLast || result.may_stop || result.obstacles.some(({ passes }) => !passes)) {
      report(result, context);
      return;
    }
    const why = result instanceof FatalError ? result.message : reasonsOf(result);
    progress.report(why, `not yet: ${why}`);
    await pause(clock, followIntervalMs);
  }
}

function rethrowUnlessTemporary(thrown: unknown): FatalError {
  if (isTemporary(thrown)) return thrown;
  throw thrown;
}

function report(result: CheckResult, context: CommandContext): void {
  const { may_stop: canStop, node_id: nodeId, members } = result;
  const names = members.map((one) => `${one.node_id}${one.is_leader ? " (leader)" : ""}`);
  const lines = [`${nodeId} can be stopped now; order: ${names.join(", ")}`];
  if (canStop || context.json) show(result, () => lines, context);
  if (canStop) return;
  const subject = nodeId === "" ? "no master can be stopped" : `${nodeId} cannot be stopped`;
  throw new FatalError(refusedExit, `${subject} now:\n${reasonsOf(result)}`);
}

function reasonsOf({ obstacles }: CheckResult): string {
  return obstacles.map(({ text }) => text).join("\n");
}

/** Polls for up to `catchUpMs`, so that masters have time to send a heartbeat and to catch up. */
async function checkOnce(named: string | undefined, context: CommandContext): Promise<CheckResult> {
  const { clock } = context;
  const startMs = clock.monotonicMs();
  // The calls to each master and the wait for masters to catch up each get at most a quarter of the
  // time, so that a short --timeout is enough.
  const partMs = callBudgetMs(context) / 4;
  const ownMs = Math.min(ownViewMs, partMs);
  for (;;) {
    const sinceMs = clock.monotonicMs() - startMs;
    const view = await leaderView(ownMs, context);
    if (view === undefined) return leaderless;
    const facts = await factsOf(view, { sinceMs, ownMs }, context);
    const isCaughtUp =
      facts.unchecked === undefined &&
      facts.masters.every((one) => one.isLostSpare || (!one.isSilent && one.behindCount === 0));
    if (isCaughtUp || clock.monotonicMs() - startMs >= Math.min(catchUpMs, partMs)) {
      return resultOf(facts, named === undefined ? undefined : nodeIdOf(view.members, named));
    }
    await pause(clock, catchUpPollMs);
  }
}

interface LeaderView extends ListMembersResponse__Output {
  readonly members: Members__Output;
}

/** Returns the leader's view of the members, or undefined if masters respond but know no leader. */
async function leaderView(
  ownMs: number,
  { client, ...context }: CommandContext,
): Promise<LeaderView | undefined> {
  try {
    const budgetMs = Math.max(1, callBudgetMs(context) - ownMs);
    const response = await client.read("ListMembers", {}, budgetMs);
    return response.members === null ? undefined : { ...response, members: response.members };
  } catch (thrown) {
    const failure = rethrowUnlessTemporary(thrown);
    const responses = await client.readFromEach("ListMembers", { local: true }, ownMs);
    const { said, isLeaderless } = failure.details;
    if (isLeaderless === true) return undefined;
    const hasLeader = responses.some(({ members }) =>
      members?.members.some((one) => one.is_leader),
    );
    // If there is a leader or no master responds, the original error explains the problem better.
    if (hasLeader || (responses.length === 0 && said === undefined)) throw failure;
    return undefined;
  }
}

function resultOf(facts: ClusterFacts, named: string | undefined): CheckResult {
  const order = stopOrder(facts);
  const nodeId = named ?? order[0]?.nodeId ?? "";
  const obstacles = obstaclesTo(nodeId, facts);
  return {
    may_stop: obstacles.length === 0,
    node_id: nodeId,
    members: order.map((one) => ({
      node_id: one.nodeId,
      is_leader: one.isLeader,
      ...(one.release && { release: one.release }),
    })),
    obstacles,
  };
}

function nodeIdOf(view: Members__Output, member: string): string {
  const id = idOf(member, view);
  return view.members.find((one) => one.member_id === id)?.node_id ?? member;
}

/**
 * Combines the leader's view with each master's own response, for which it waits `ownMs`. A master
 * is silent unless it has sent a heartbeat within `sinceMs`, the time since the check started (in
 * Kubernetes mode, within `masterSilentMs`).
 */
async function factsOf(
  leader: LeaderView,
  { sinceMs, ownMs }: { readonly sinceMs: number; readonly ownMs: number },
  { client }: CommandContext,
): Promise<ClusterFacts> {
  const view = leader.members;
  client.learn(view.members);
  const outcomes = await client.listLocalViews(ownMs);
  const responses = outcomes.flatMap(({ response }) => response ?? []);
  const own = new Map(responses.map((response) => [response.members?.seen_by ?? "", response]));
  const onKubernetes = isOnKubernetes(view);
  const upgrades = [leader, ...responses].flatMap(({ upgrade }) => upgrade ?? []);
  const silentMs = onKubernetes ? masterSilentMs : sinceMs;
  const isSilent = (one: Member__Output): boolean =>
    !one.is_leader && (one.last_contact_ms ?? Infinity) >= silentMs;
  const unchecked = view.members.filter((one) => !isSilent(one) && !own.has(one.node_id));
  return {
    masters: view.members.map((one) => ({
      nodeId: one.node_id,
      isLeader: one.is_leader,
      isVoter: isVoter(one),
      isSilent: isSilent(one),
      isLostSpare: one.spare && (one.last_contact_ms ?? Infinity) >= masterSilentMs,
      behindCount: entriesBehind(one, view, own.get(one.node_id)),
      troubles: own.get(one.node_id)?.troubles ?? [],
      release: releaseOf(own.get(one.node_id)),
    })),
    // Any response can supply the upgrade state, which masters of the first release omit.
    upgrade: upgrades[0] ?? null,
    quorum: onKubernetes ? 1 : Math.floor(view.members.filter(isVoter).length / 2) + 1,
    changes: changesIn(view, [leader, ...responses]),
    unchecked: uncheckedText(unchecked, outcomes),
  };
}

function releaseOf(own: ListMembersResponse__Output | undefined): string | undefined {
  return own === undefined ? undefined : (own.release ?? "");
}

/**
 * Returns the number of committed entries that a member has not applied. `own` is the member's
 * response to this command. Without it, returns the lag that the leader reports, or 0 if that lag
 * is at most `catchUpEntriesCountMax`.
 */
function entriesBehind(
  member: Member__Output,
  view: Members__Output,
  own: ListMembersResponse__Output | undefined,
): number {
  const itself = own?.members?.members.find((one) => one.node_id === member.node_id);
  if (itself === undefined) {
    return member.lag_entries_count > catchUpEntriesCountMax ? member.lag_entries_count : 0;
  }
  // After a revival or a restore, the distance from position 0 is no number of entries.
  if (itself.applied_log_index === 0) return Math.max(1, member.lag_entries_count);
  const leader = view.members.find((one) => one.is_leader);
  return Math.max(0, (leader?.commit_log_index ?? 0) - itself.applied_log_index);
}

function changesIn(
  view: Members__Output,
  responses: readonly ListMembersResponse__Output[],
): readonly string[] {
  const moved = responses.find((response) => (response.moved ?? "") !== "")?.moved;
  const joining = view.members.filter((one) => one.promotes && !one.spare);
  return [
    ...(moved === undefined ? [] : [moved]),
    ...(view.is_joint ? ["the voters are being changed: wait until this has finished"] : []),
    ...joining.map((one) => `${one.node_id} is becoming a voter: wait until it is one`),
  ];
}

/**
 * Names the masters that the leader sees, but that do not respond to this command. One possible
 * cause is that they require a client certificate.
 */
function uncheckedText(
  unchecked: readonly Member__Output[],
  outcomes: readonly LocalView[],
): string | undefined {
  const errors = new Map(outcomes.map(({ endpoint, error }) => [endpoint, error]));
  const unreachable = unchecked.filter(({ grpc_address: address }) => {
    return address !== "" && !(errors.has(address) && errors.get(address) === undefined);
  });
  if (unreachable.length === 0) return undefined;
  const names = unreachable.map((one) => one.node_id).join(", ");
  // The leader reports the state of the disks (`disk_low`), unless it runs an older release.
  const parts = unreachable.every((one) => one.disk_low !== undefined) ? "" : "disks and ";
  const reasons = unreachable.map((one) => unreachableReason(errors.get(one.grpc_address)));
  // Suggests a login only if the cause is unknown, because a login does not help if the master is
  // stopped.
  const why = reasons.includes("")
    ? "no response. Log in with --ca, --cert and --key"
    : [...new Set(reasons)].join("; ");
  return `cannot check the ${parts}certificates of ${names}: ${why}`;
}
