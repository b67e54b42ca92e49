/** Implements the `member` commands, which list and change the masters of the cluster. */
import { counted } from "../../common/base/counted.js";
import { exitCode, FatalError, refusedExit } from "../../common/base/errors.js";
import { comparableAddress } from "../../common/base/host-port.js";
import { pause } from "../../common/host/pause.js";
import type { ListMembersResponse__Output } from "../../common/generated/quidditch/master/ListMembersResponse.js";
import type { Member__Output } from "../../common/generated/quidditch/master/Member.js";
import type { Members__Output } from "../../common/generated/quidditch/master/Members.js";
import type { RequestOf } from "../../common/net/protocol/methods.js";
import {
  callBudgetMs,
  changeCall,
  confirmed,
  ProgressLines,
  say,
  type CommandContext,
  type Timed,
  showValue,
  warn,
} from "../context.js";
import { noVotesError } from "../cluster/kubernetes.js";
import {
  callTimeoutDefaultMs,
  followCallMsMax,
  followIntervalMs,
  followTimeoutDefaultMs,
  memberSilentMs,
  ownViewsPercent,
} from "../limits.js";
import type { MasterClient } from "../connection/master-client.js";
import { type AwaitedMember, whenMemberRuns } from "./member-wait.js";
import { idOf, isOnKubernetes, isVoter, nameOf, renderMembers } from "./members-view.js";
import { span } from "../output/table.js";
import { upgradeLines } from "./upgrade.js";
import { isTemporary } from "../connection/call-failures.js";

/** `member` is a node ID or a member ID. */
export type MemberChange =
  | {
      readonly name: "add";
      readonly address: string;
      readonly learner: boolean;
      readonly spare?: boolean;
      readonly wait: boolean;
    }
  | { readonly name: "promote"; readonly member: string; readonly wait: boolean }
  | { readonly name: "remove"; readonly member: string }
  | {
      readonly name: "replace";
      readonly member: string;
      readonly address: string;
      readonly wait: boolean;
    }
  | { readonly name: "update"; readonly member: string; readonly address: string }
  | { readonly name: "transfer"; readonly member: string | undefined };

/** `memberId` is 0 if the command names no member. For a transfer, the leader then chooses one. */
type ResolvedChange = MemberChange & { readonly memberId: number };

const methods = {
  add: "AddMember",
  promote: "PromoteMember",
  remove: "RemoveMember",
  replace: "ReplaceMember",
  update: "UpdateMember",
  transfer: "TransferLeadership",
} as const;

interface Changed {
  readonly memberId: number;
  readonly members: Members__Output;
}

/**
 * Shows the members as the leader sees them (its view) or, without a leader, the local view of each
 * member.
 */
export async function listMembers(context: CommandContext): Promise<void> {
  const { client, terminal } = context;
  const budgetMs = callBudgetMs(context);
  const localViewsMs = (budgetMs * ownViewsPercent) / 100;
  try {
    const response = await client.read("ListMembers", {}, budgetMs - localViewsMs);
    const members = learnMembers(client, response);
    const { upgrade, moved } = response;
    if (moved !== undefined) terminal.err(`warning: ${moved}`);
    const lines = (): string[] => [...renderMembers(members), ...upgradeLines(upgrade)];
    showValue(upgrade === null ? { members } : { members, upgrade }, lines, context);
  } catch (thrown) {
    if (!isTemporary(thrown)) throw thrown;
    const responses = await client.readFromEach("ListMembers", { local: true }, localViewsMs);
    const views = responses.flatMap(({ members }) => members ?? []);
    const lines = (): string[] => views.flatMap((view) => [...renderMembers(view), ""]);
    if (views.length > 0) showValue({ own_views: views }, lines, context);
    throw thrown;
  }
}

export async function changeMembers(command: MemberChange, given: CommandContext): Promise<void> {
  const before = await readMembers(given.client, callBudgetMs(given));
  if (isOnKubernetes(before) && command.name !== "transfer") throw noVotesError(command.name);
  const word = command.name === "add" ? undefined : command.member;
  const change = { ...command, memberId: word === undefined ? 0 : idOf(word, before) };
  const question = questionOf(change, before);
  const context = question === undefined ? given : await confirmed(question, given);
  const shouldWait = "wait" in command && command.wait;
  const defaultMs = shouldWait ? followTimeoutDefaultMs : callTimeoutDefaultMs;
  const endMs = context.endMs ?? context.clock.monotonicMs() + defaultMs;
  const send = (): Promise<Changed> => sendMemberChange(change, before, context);
  const newcomer = newcomerOf(change, before);
  const changed = await (newcomer ? whenMemberRuns(send, { ...newcomer, endMs }, context) : send());
  context.terminal.interruptNote = "the change is complete or continues automatically";
  say(resultText(command, changed, before), context);
  warn(addressWarnings(change, before), context);
  const members = shouldWait
    ? await waitUntilVoter(changed, command, { ...context, endMs })
    : changed.members;
  showValue({ member_id: changed.memberId, members }, () => renderMembers(members), context);
}

function addressWarnings(change: ResolvedChange, before: Members__Output): string[] {
  if (change.name !== "replace") return [];
  const old = memberIn(before, change.memberId);
  if (old === undefined) return [];
  if (comparableAddress(old.peer_address) === comparableAddress(change.address)) return [];
  return [
    `data nodes do not learn the address of the new master. In node.yml of each data node, put it ` +
      `into \`masters\` in place of ${old.node_id}. Then restart the nodes:\n` +
      "  quidditch-admin node rollout -- COMMAND",
  ];
}

function newcomerOf(
  change: ResolvedChange,
  before: Members__Output,
): Omit<AwaitedMember, "endMs"> | undefined {
  if (change.name !== "add" && change.name !== "replace") return undefined;
  const replaced = change.name === "replace" ? memberIn(before, change.memberId) : undefined;
  return { address: change.address, replaces: replaced?.node_id };
}

async function readMembers(client: MasterClient, budgetMs: number): Promise<Members__Output> {
  return learnMembers(client, await client.read("ListMembers", {}, budgetMs));
}

/** Gives the client the addresses of the members in a response, and returns these members. */
function learnMembers(
  client: MasterClient,
  { members }: Pick<ListMembersResponse__Output, "members">,
): Members__Output {
  if (members === null) {
    throw new FatalError(
      exitCode.temporary,
      "the response of the master lists no members; try again",
    );
  }
  client.learn(members.members);
  return members;
}

/**
 * Reads the list of members to see whether the change took effect if the outcome of the call is
 * unknown, for example because the called master has removed itself.
 */
async function sendMemberChange(
  change: ResolvedChange,
  before: Members__Output,
  context: CommandContext,
): Promise<Changed> {
  const { client } = context;
  try {
    const call = changeCall("member list", context);
    const response = await client.changeNow(methods[change.name], requestOf(change), call);
    return { memberId: response.member_id, members: learnMembers(client, response) };
  } catch (thrown) {
    if (!(thrown instanceof FatalError) || thrown.details["isOutcomeUnknown"] !== true)
      throw thrown;
    const members = await readMembers(client, callBudgetMs(context)).catch(() => undefined);
    const memberId = members && changedMemberId(change, before, members);
    if (members === undefined || memberId === undefined) throw thrown;
    return { memberId, members };
  }
}

/** Returns the ID of the affected member if `after` shows the requested change, else undefined. */
function changedMemberId(
  change: ResolvedChange,
  before: Members__Output,
  after: Members__Output,
): number | undefined {
  const { memberId } = change;
  const member = memberIn(after, memberId);
  switch (change.name) {
    case "add":
    case "replace":
      return after.members.find(
        (one) =>
          one.peer_address === change.address && memberIn(before, one.member_id) === undefined,
      )?.member_id;
    case "remove":
      return after.removed.includes(memberId) ? memberId : undefined;
    case "promote":
      return member && (member.promotes || isVoter(member)) ? memberId : undefined;
    case "update":
      return member?.peer_address === change.address ? memberId : undefined;
    case "transfer":
      return newLeader(memberId, leaderOf(before), leaderOf(after));
  }
}

function newLeader(
  requestedId: number,
  before: number | undefined,
  after: number | undefined,
): number | undefined {
  const isDone = requestedId === 0 ? after !== before : after === requestedId;
  return isDone ? after : undefined;
}

function leaderOf(view: Members__Output): number | undefined {
  return view.members.find((member) => member.is_leader)?.member_id;
}

function requestOf(change: ResolvedChange): RequestOf<(typeof methods)[MemberChange["name"]]> {
  switch (change.name) {
    case "add": {
      const { address, learner, spare = false } = change;
      return { peer_address: address, learner, spare };
    }
    case "replace":
    case "update":
      return { member_id: change.memberId, peer_address: change.address };
    case "promote":
    case "remove":
    case "transfer":
      return { member_id: change.memberId };
  }
}

/** Returns the confirmation prompt if the change cannot be undone. */
function questionOf(change: ResolvedChange, before: Members__Output): string | undefined {
  if (change.name !== "remove" && change.name !== "replace") return undefined;
  const member = memberIn(before, change.memberId);
  const name = member === undefined ? String(change.memberId) : nameOf(member);
  if (change.name === "replace") {
    return `Replace ${name} permanently with the master at ${change.address}?`;
  }
  const question = `Remove ${name} permanently?`;
  if (member !== undefined && !isVoter(member)) return question;
  const others = before.members.filter((one) => isVoter(one) && one !== member);
  const running = others.filter(
    (one) => one.is_leader || (one.last_contact_ms ?? Infinity) < memberSilentMs,
  );
  const toleratedCount = running.length - (Math.floor(others.length / 2) + 1);
  const outlook =
    toleratedCount > 0
      ? `${counted(toleratedCount, "more master")} can then fail before the cluster stops.`
      : "The cluster then stops if one more master fails.";
  return `${outlook}\n${question}`;
}

function resultText(command: MemberChange, changed: Changed, before: Members__Output): string {
  const { memberId, members } = changed;
  const member = memberIn(members, memberId) ??
    memberIn(before, memberId) ?? { node_id: "", member_id: memberId };
  const name = nameOf(member);
  switch (command.name) {
    case "add":
      if (command.spare === true) {
        return `added ${name} as a spare; it takes the vote of a lost master`;
      }
      return command.learner
        ? `added ${name} as a learner`
        : `added ${name} as a learner; it becomes a voter after it has caught up`;
    case "promote":
      return `${name} becomes a voter after it has caught up`;
    case "remove":
      return `removed ${name} permanently; it exits with status 79`;
    case "replace":
      return `added ${name} as a learner; it replaces ${command.member} after it has caught up`;
    case "update":
      return `changed the address of ${name} to ${command.address}`;
    case "transfer":
      return `${name} is now the leader`;
  }
}

async function waitUntilVoter(
  changed: Changed,
  command: MemberChange,
  context: Timed<CommandContext>,
): Promise<Members__Output> {
  const { clock, endMs } = context;
  const startMs = clock.monotonicMs();
  const replaced = memberIn(changed.members, changed.memberId)?.replaces ?? 0;
  const progress = new ProgressLines(context);
  for (let view = changed.members; ;) {
    const member = memberIn(view, changed.memberId);
    if (member === undefined) {
      const text = `member ${String(changed.memberId)} was removed before it became a voter`;
      throw new FatalError(refusedExit, text);
    }
    const isOldListed = replaced !== 0 && memberIn(view, replaced) !== undefined;
    // If a spare (a learner that replaces a lost voter automatically) has taken the vote of the
    // replaced member in the meantime, the new member becomes a spare instead of a voter.
    const isSpare = replaced !== 0 && member.spare;
    if ((isVoter(member) || isSpare) && !view.is_joint && !isOldListed) {
      const removed = command.name === "replace" ? removalText(command.member, member) : "";
      say(`${nameOf(member)} is now a ${isSpare ? "spare" : "voter"}${removed}`, context);
      return view;
    }
    const { kind, text } = stepOf(member);
    progress.report(kind, `${nameOf(member)}: ${text}`);
    const leftMs = endMs - clock.monotonicMs();
    if (leftMs <= followIntervalMs) throw notYetVoter(member, clock.monotonicMs() - startMs);
    await pause(clock, followIntervalMs);
    view = await readAgain(view, Math.min(leftMs, followCallMsMax), { context, progress });
  }
}

/**
 * Reads the members, but returns the previous `view` after a temporary error, for example during an
 * election.
 */
async function readAgain(
  view: Members__Output,
  budgetMs: number,
  { context, progress }: { readonly context: CommandContext; readonly progress: ProgressLines },
): Promise<Members__Output> {
  try {
    return await readMembers(context.client, budgetMs);
  } catch (thrown) {
    if (!isTemporary(thrown)) throw thrown;
    progress.report("unanswered", `${thrown.message}\ntrying again`);
    return view;
  }
}

function notYetVoter(member: Member__Output, waitedMs: number): FatalError {
  const text =
    `${nameOf(member)} is not a voter after ${span(waitedMs)} (${stepOf(member).text}). ` +
    "It becomes one automatically after it has caught up. To check: quidditch-admin member list. " +
    "If it does not catch up, check its log";
  return new FatalError(exitCode.temporary, text);
}

function stepOf(member: Member__Output): { readonly kind: string; readonly text: string } {
  if (isVoter(member)) return { kind: "voting", text: "finishing the membership change" };
  if (member.last_contact_ms === undefined) {
    return { kind: "silent", text: "waiting for its first heartbeat" };
  }
  const behind = member.lag_entries_count;
  if (behind === 0) return { kind: "close", text: "caught up, becomes a voter in a few seconds" };
  return { kind: "behind", text: `it is ${counted(behind, "entry", "entries")} behind` };
}

function memberIn(view: Members__Output, memberId: number): Member__Output | undefined {
  return view.members.find((member) => member.member_id === memberId);
}

function removalText(oldName: string, { node_id: newName }: { readonly node_id: string }): string {
  return `; removed ${oldName === newName ? "its previous identity" : oldName} permanently`;
}
