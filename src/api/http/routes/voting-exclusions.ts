/**
 * `/_cluster/voting_config_exclusions`: clients call it before they stop masters. Unlike in
 * OpenSearch, the masters keep their votes, because a stopped member does no harm while a majority
 * of the voters runs. The route checks that a majority will remain, and transfers the leadership if
 * the leader is to stop. To reduce the number of voters, remove members.
 */
import { counted } from "../../../base/counted.js";
import { MasterError } from "../../../base/errors.js";
import type { MemberAdmin, MemberView } from "../../../cluster/member.js";
import { exclusionContactAgeMaxMs } from "../../limits.js";
import { flagOf } from "../parameters.js";
import { changeRoute, noBody, type ApiRoute, type ChangeRequest, type HttpDeps } from "../route.js";
import { emptyResponse } from "../schema.js";

export const votingExclusionRoutes: readonly ApiRoute[] = [
  changeRoute({
    methods: ["POST"],
    paths: ["/_cluster/voting_config_exclusions", "/_cluster/voting_config_exclusions/:node_name"],
    permission: "operate",
    summary: "Prepare to stop masters: check that a majority remains, and move the leadership",
    parameters: ["node_ids", "node_names"],
    response: emptyResponse,
    respond: exclude,
  }),
  changeRoute({
    methods: ["DELETE"],
    paths: ["/_cluster/voting_config_exclusions"],
    permission: "operate",
    summary: "Clearing voting exclusions has no effect, because they are not stored",
    parameters: ["wait_for_removal"],
    response: emptyResponse,
    respond: ({ query }) => {
      flagOf(query, "wait_for_removal");
      return Promise.resolve(noBody);
    },
  }),
];

async function exclude(request: ChangeRequest, deps: HttpDeps): Promise<unknown> {
  const { query, context, part } = request;
  const names = namesInSoleList([part("node_name"), query["node_names"], query["node_ids"]]);
  const { memberAdmin } = deps;
  // If the masters do not use Raft, there is no majority to protect.
  if (memberAdmin === undefined) return noBody;
  const { members } = await memberAdmin.members(context);
  const isNamed = ({ nodeId, memberId }: MemberView): boolean =>
    names.includes(nodeId) || names.includes(String(memberId));
  const leaving = members.filter(isNamed);
  // Unknown names are an error only in the path (`node_name`). The query parameters may name
  // masters that join later.
  if (leaving.length === 0 && part("node_name") !== "") throw unmatched(names, members);
  if (leaving.length === 0) return noBody;
  const voters = members.filter(({ suffrage }) => suffrage === "voter");
  const staying = voters.filter((one) => !leaving.includes(one) && isReachable(one));
  const neededCount = Math.floor(voters.length / 2) + 1;
  if (staying.length < neededCount) {
    const text =
      `without [${names.join(", ")}], ${String(staying.length)} of ${counted(voters.length, "voter")} ` +
      `would remain, but ${String(neededCount)} are required; remove the members one by one ` +
      "instead: `quidditch-admin member remove NAME`";
    throw new MasterError("wrong_state", text);
  }
  if (leaving.some(({ isLeader }) => isLeader))
    await transferLeadership(staying, memberAdmin, context);
  return noBody;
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
