/**
 * `/_cluster/voting_config_exclusions`: clients call it before they stop masters. Unlike in
 * OpenSearch, the masters keep their votes, because a stopped member does no harm while a majority
 * of the voters runs. The route checks that a majority will remain without all excluded masters,
 * and transfers the leadership if the leader is to stop. To reduce the number of voters, remove
 * members.
 *
 * A call stores its exclusion before the last check, so two calls cannot exclude a majority.
 */
import { counted } from "../../../../common/base/counted.js";
import { MasterError } from "../../../../common/base/errors.js";
import type { MemberAdmin, MemberView } from "../../../cluster/member.js";
import type { ClusterState } from "../../../../common/model/model.js";
import {
  exclusionKey,
  type ExclusionKind,
  isExclusionKey,
  leavingNames,
  requestKey,
  votingExclusions,
} from "../../../state/settings/voting-exclusions.js";
import type { CallContext } from "../../call-context.js";
import { writeOptions } from "../../operations/indices.js";
import { exclusionContactAgeMaxMs } from "../../limits.js";
import {
  apiRoute,
  changeRoute,
  noBody,
  type ApiRoute,
  type ChangeRequest,
  type HttpDeps,
} from "../../rest/route.js";
import { emptyResponse } from "../../rest/schema.js";
import { methodFacts } from "../../../../common/net/protocol/methods.js";

const memberKind: ExclusionKind = "member";

export const votingExclusionRoutes: readonly ApiRoute[] = [
  changeRoute({
    methods: ["POST"],
    paths: ["/_cluster/voting_config_exclusions", "/_cluster/voting_config_exclusions/:node_name"],
    operation: "TransferLeadership",
    summary: "Prepare to stop masters: check that a majority remains, and move the leadership",
    parameters: ["node_ids", "node_names"],
    response: emptyResponse,
    respond: exclude,
  }),
  apiRoute({
    methods: ["DELETE"],
    paths: ["/_cluster/voting_config_exclusions"],
    permission: methodFacts.TransferLeadership.permission,
    summary: "Clear the voting exclusions",
    parameters: ["wait_for_removal"],
    response: emptyResponse,
    respond:
      (deps) =>
      async ({ context }) => {
        const keys = Object.keys(await newestSettings(context, deps)).filter(isExclusionKey);
        await store(Object.fromEntries(keys.map((key) => [key, null])), context, deps);
        return { body: noBody };
      },
  }),
];

/** Returns the list `voting_config_exclusions` of `/_cluster/state`. */
export function shownExclusions({ settings }: ClusterState): object[] {
  return votingExclusions(settings).map(({ name, kind }) => ({
    node_id: kind === "name" ? "_absent_" : name,
    node_name: kind === "id" ? "_absent_" : name,
  }));
}

async function exclude(request: ChangeRequest, deps: HttpDeps): Promise<unknown> {
  const { query, context, part } = request;
  const names = namesInSoleList([part("node_name"), query["node_names"], query["node_ids"]]);
  const { memberAdmin } = deps;
  // If the masters do not use Raft, there is no majority to protect.
  const { members } = (await memberAdmin?.members(context)) ?? { members: [] };
  const leaving = members.filter((member) => isNamed(member, names));
  // Unknown names are an error only in the path (`node_name`). The query parameters may name
  // masters that join later.
  const isPath = part("node_name") !== "";
  if (leaving.length === 0 && isPath && memberAdmin !== undefined) throw unmatched(names, members);
  const absent = names.filter((name) => !isPath && !leaving.some((one) => isNamed(one, [name])));
  const kind: ExclusionKind = query["node_ids"] === undefined ? "name" : "id";
  const ofAbsent = Object.fromEntries(absent.map((name) => [exclusionKey(name), kind]));
  if (memberAdmin === undefined || leaving.length === 0) {
    await store(ofAbsent, context, deps);
    return noBody;
  }
  const added = leaving.map(({ nodeId }) => nodeId);
  stayingVoters(members, [...leavingNames(await newestSettings(context, deps)), ...added]);
  // Each request has its own entry, so that a failure removes nothing that another has accepted.
  const key = requestKey(deps.newId());
  try {
    await store({ [key]: added.join(",") }, context, deps);
    // Of two concurrent requests, at least one reads the entries of both here.
    const staying = stayingVoters(members, leavingNames(await newestSettings(context, deps)));
    if (leaving.some(({ isLeader }) => isLeader))
      await transferLeadership(staying, memberAdmin, context);
    const ofMembers = Object.fromEntries(added.map((name) => [exclusionKey(name), memberKind]));
    await store({ ...ofAbsent, ...ofMembers, [key]: null }, context, deps);
  } catch (thrown) {
    await store({ [key]: null }, context, deps);
    throw thrown;
  }
  return noBody;
}

function isNamed({ nodeId, memberId }: MemberView, names: readonly string[]): boolean {
  return names.includes(nodeId) || names.includes(String(memberId));
}

async function newestSettings(
  context: CallContext,
  { reader }: HttpDeps,
): Promise<ClusterState["settings"]> {
  return (await reader.read("linearizable", context)).state.settings;
}

async function store(
  changes: Readonly<Record<string, string | null>>,
  context: CallContext,
  { writer }: HttpDeps,
): Promise<void> {
  if (Object.keys(changes).length === 0) return;
  await writer.write({ kind: "cluster.settings", changes }, writeOptions(context));
}

/** @throws MasterError if they are no majority. */
function stayingVoters(members: readonly MemberView[], names: readonly string[]): MemberView[] {
  const voters = members.filter(({ suffrage }) => suffrage === "voter");
  const staying = voters.filter((one) => !isNamed(one, names) && isReachable(one));
  const neededCount = Math.floor(voters.length / 2) + 1;
  if (staying.length >= neededCount) return staying;
  const text =
    `without [${names.join(", ")}], ${String(staying.length)} of ${counted(voters.length, "voter")} ` +
    `would remain, but ${String(neededCount)} are required; clear earlier exclusions with DELETE ` +
    "/_cluster/voting_config_exclusions, or remove the members one by one: " +
    "`quidditch-admin member remove NAME`";
  throw new MasterError("wrong_state", text);
}

async function transferLeadership(
  staying: readonly MemberView[],
  memberAdmin: MemberAdmin,
  context: ChangeRequest["context"],
): Promise<void> {
  const [next] = [...staying].sort((a, b) => b.lastLogIndex - a.lastLogIndex);
  await memberAdmin.administer({ kind: "transfer", memberId: next?.memberId ?? 0 }, context);
}

function namesInSoleList(lists: readonly (string | undefined)[]): readonly string[] {
  const [names = [], ...others] = lists
    .map((list = "") => list.split(",").filter((name) => name !== ""))
    .filter((list) => list.length > 0);
  if (names.length > 0 && others.length === 0) return names;
  const text =
    "Please set node identifiers correctly. One and only one of [node_name], [node_names] and [node_ids] has to be set";
  throw new MasterError("invalid_argument", text);
}

function unmatched(names: readonly string[], members: readonly MemberView[]): MasterError {
  const known = members.map(({ nodeId }) => nodeId).join(", ");
  const text =
    `add voting config exclusions request for [${names.join(", ")}] matched no ` +
    `cluster-manager-eligible nodes; use one of [${known}]`;
  return new MasterError("invalid_argument", text);
}

function isReachable({ lastContactMs, isLeader }: MemberView): boolean {
  return isLeader || (lastContactMs !== undefined && lastContactMs <= exclusionContactAgeMaxMs);
}
