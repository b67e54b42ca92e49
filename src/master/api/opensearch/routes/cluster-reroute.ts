/**
 * `POST /_cluster/reroute`: moves, cancels and allocates single copies. The leader executes all
 * commands of a request, or none.
 */
import { isJsonObject, type JsonObject } from "../../../../common/base/canonical-json.js";
import { keysOf } from "../../../../common/base/large-json.js";
import { mapSteps, type Steps } from "../../../../common/base/steps.js";
import type { RerouteAnswer__Output } from "../../../../common/generated/quidditch/master/RerouteAnswer.js";
import type { RerouteCommand__Output } from "../../../../common/generated/quidditch/master/RerouteCommand.js";
import { primaryOf, type ClusterState, type ShardRecord } from "../../../../common/model/model.js";
import { shown } from "../../rest/body.js";
import {
  bodyFields,
  contentError,
  flagField,
  integerField,
  textField,
} from "../requests/content-fields.js";
import { shownDeciders } from "../responses/deciders.js";
import { illegalArgument, RestError, type ErrorCause } from "../../../../common/rest/errors.js";
import { LazyJson } from "../../../../common/rest/lazy-json.js";
import { knownNodes, soleNode, type ListedNode } from "../responses/node-list.js";
import { flagOf } from "../../../../common/rest/parameters.js";
import { changeRoute, type ApiRoute, type ChangeRequest, type HttpDeps } from "../../rest/route.js";
import {
  count,
  flag,
  listOf,
  object,
  open,
  optionalBody,
  responseBody,
  text,
} from "../../rest/schema.js";
import { missingIndex, missingShard } from "../responses/shard-errors.js";
import { metricsOf, stateMembers } from "./cluster-state.js";

const copy = { index: text, shard: { anyOf: [count, text] } };
const copyOnNode = { ...copy, node: text };

export const rerouteRoutes: readonly ApiRoute[] = [
  changeRoute({
    methods: ["POST"],
    paths: ["/_cluster/reroute"],
    operation: "Reroute",
    summary: "Move, cancel or allocate copies",
    parameters: ["dry_run", "explain", "retry_failed", "metric", "flat_settings"],
    body: optionalBody(
      object({
        "dry_run?": flag,
        "commands?": listOf(
          object({
            "move?": object({ ...copy, from_node: text, to_node: text }),
            "cancel?": object({ ...copyOnNode, "allow_primary?": flag }),
            "allocate_replica?": object(copyOnNode),
            "allocate_stale_primary?": object({ ...copyOnNode, accept_data_loss: flag }),
            "allocate_empty_primary?": object({ ...copyOnNode, accept_data_loss: flag }),
          }),
        ),
      }),
    ),
    response: responseBody(
      "Rerouted",
      object({
        acknowledged: flag,
        state: open,
        "explanations?": listOf(
          object({ command: text, parameters: open, decisions: listOf(open) }),
        ),
      }),
    ),
    respond: reroute,
  }),
];

async function reroute(request: ChangeRequest, deps: HttpDeps): Promise<unknown> {
  const { query, context } = request;
  const { commands, isDryRun: isDryRunInBody } = await request.slicer.runAll(
    rerouteBodyOf(request.body),
  );
  const isDryRun = isDryRunInBody || flagOf(query, "dry_run");
  const explains = flagOf(query, "explain");
  const results = await execute(commands, { isDryRun, explains }, request, deps);
  if (flagOf(query, "retry_failed") && !isDryRun) {
    await deps.api.call("RetryFailed", {}, context);
  }
  return new LazyJson("{}", [
    ["acknowledged", true],
    ["state", await stateBody(request, deps)],
    ...(explains ? [["explanations", results.map(explanationOf)] as const] : []),
  ]);
}

async function stateBody(request: ChangeRequest, deps: HttpDeps): Promise<LazyJson> {
  const { query } = request;
  const metrics = new Set(metricsOf(query["metric"] ?? "_all"));
  if (query["metric"] === undefined) metrics.delete("metadata");
  const view = await request.read();
  const indices = [...view.state.indices.values()];
  const selection = { metrics, indices, isFiltered: false, query };
  return new LazyJson("{}", stateMembers(view, selection, deps));
}

/** Error of a command that this master refuses without sending it to the leader. */
interface Refusal {
  readonly error: RestError;
  /** True if `explain` reports the refusal in the response instead of failing the request. */
  readonly isExplained: boolean;
}

interface Result {
  readonly command: RequestedCommand;
  readonly answer: Pick<RerouteAnswer__Output, "is_accepted" | "text" | "decisions">;
}

async function execute(
  commands: readonly RequestedCommand[],
  { isDryRun, explains }: { readonly isDryRun: boolean; readonly explains: boolean },
  { context, read, slicer }: ChangeRequest,
  deps: HttpDeps,
): Promise<readonly Result[]> {
  if (commands.length === 0) return [];
  const view = await read();
  const nodes = await slicer.runAll(namedNodes(commands, knownNodes(view, deps)));
  const refusals = await slicer.runAll(
    mapSteps(commands, (command) => localRefusalOf(command, nodes, view.state)),
  );
  const refused = refusals.find((one) => one !== undefined && !(explains && one.isExplained));
  if (refused !== undefined) throw refused.error;
  const sent = commands.filter((_, at) => refusals[at] === undefined);
  const message = {
    commands: sent.map((command) => messageOf(command, nodes)),
    // If this master has refused a command, the leader must not execute the other commands.
    dry_run: isDryRun || sent.length < commands.length,
    // `owner` names the caller in the shard history, and is empty for an anonymous caller without
    // TLS.
    owner: context.caller.via === "plain" ? "" : context.caller.name,
  };
  const { answers } =
    sent.length === 0 ? { answers: [] } : await deps.api.call("Reroute", message, context);
  const results = commands.flatMap((command, at) => {
    const { error } = refusals[at] ?? {};
    const answer =
      error === undefined
        ? answers[sent.indexOf(command)]
        : { is_accepted: false, text: error.message, decisions: [] };
    return answer === undefined ? [] : [{ command, answer }];
  });
  const rejected = results.find(({ answer }) => !answer.is_accepted);
  if (rejected !== undefined && !explains) throw rejection(rejected);
  return results;
}

function rejection({ command: { name, parameters }, answer }: Result): RestError {
  const { index, shard } = parameters;
  return illegalArgument(
    `[${name}] is not allowed for [${index}][${String(shard)}]: ${answer.text}`,
  );
}

function localRefusalOf(
  command: RequestedCommand,
  nodes: NamedNodes,
  { indices }: ClusterState,
): Refusal | undefined {
  const { name, parameters } = command;
  const { index, shard } = parameters;
  const isAllocation = name.startsWith("allocate_");
  const record = indices.get(index);
  if (name === "allocate_stale_primary" && record === undefined) {
    // For this command, a missing index fails the request even with `explain`, as in OpenSearch.
    const resource = { "resource.id": index, "resource.type": "index_or_alias" };
    return { error: missingIndex(index, resource), isExplained: false };
  }
  const nodeError = nodesOf(parameters)
    .map((node) => nodes.get(node))
    .find((found) => found instanceof RestError);
  if (nodeError !== undefined) return { error: nodeError, isExplained: isAllocation };
  // For a move, the leader checks that the index and the shard exist.
  if (name === "move") return undefined;
  if (record === undefined) return { error: missingIndex(index), isExplained: isAllocation };
  const found = record.shards[shard];
  if (found !== undefined)
    return name === "cancel" ? primaryRefusal(command, found, nodes) : undefined;
  return isAllocation ? { error: missingShard(record, shard), isExplained: true } : undefined;
}

function nodesOf({ node, from_node: from, to_node: to }: CommandParameters): readonly string[] {
  return [node, from, to].filter((one) => one !== undefined);
}

function primaryRefusal(
  { parameters }: RequestedCommand,
  found: ShardRecord,
  nodes: NamedNodes,
): Refusal | undefined {
  const { index, shard, node = "", allow_primary: isAllowed } = parameters;
  const primary = primaryOf(found);
  const isRecoveringPrimary =
    primary?.state === "INITIALIZING" && primary.nodeId === nodes.get(node);
  if (isAllowed === true || !isRecoveringPrimary) return undefined;
  const text =
    `[cancel] can't cancel [${index}][${String(shard)}] on node [${node}]: ` +
    "it is a recovering primary; to cancel it anyway, set [allow_primary]";
  return { error: illegalArgument(text), isExplained: true };
}

/** For each node expression in the commands, the ID of its node, or the error. */
type NamedNodes = ReadonlyMap<string, string | RestError>;

function* namedNodes(
  commands: readonly RequestedCommand[],
  nodes: readonly ListedNode[],
): Steps<NamedNodes> {
  const named = new Map<string, string | RestError>();
  for (const expression of new Set(commands.flatMap(({ parameters }) => nodesOf(parameters)))) {
    try {
      named.set(expression, (yield* soleNode(nodes, expression)).id);
    } catch (thrown) {
      if (!(thrown instanceof RestError)) throw thrown;
      named.set(expression, thrown);
    }
  }
  return named;
}

function messageOf(
  { name, parameters }: RequestedCommand,
  nodes: NamedNodes,
): RerouteCommand__Output {
  const { index, shard, node = "", from_node: from = "", to_node: to = "" } = parameters;
  const idOf = (expression: string): string => String(nodes.get(expression));
  const named = { index_name: index, shard_id: shard };
  if (name === "move") return { move: { ...named, from_node: idOf(from), to_node: idOf(to) } };
  const onNode = { ...named, node_id: idOf(node) };
  if (name === "cancel" || name === "allocate_replica") return { [name]: onNode };
  return { [name]: { ...onNode, accept_data_loss: parameters.accept_data_loss === true } };
}

function explanationOf({ command: { name, parameters }, answer }: Result): unknown {
  const { decisions, text, is_accepted: isAccepted } = answer;
  const ruleDecisions = decisions.length === 0 ? [] : shownDeciders(decisions, true);
  const rulesExplainResult = isAccepted
    ? ruleDecisions.length > 0
    : ruleDecisions.some((one) => one.decision === "NO");
  const commandDecision = {
    decider: name.startsWith("allocate_")
      ? `${name} (allocation command)`
      : `${name}_allocation_command`,
    decision: isAccepted ? "YES" : "NO",
    explanation: text === "" ? "the command is allowed" : text,
  };
  // An accepted command can have a warning, such as about documents that it discards.
  const showsCommandDecision = !rulesExplainResult || (isAccepted && text !== "");
  return {
    command: name,
    parameters,
    decisions: [...ruleDecisions, ...(showsCommandDecision ? [commandDecision] : [])],
  };
}

type CommandName =
  "move" | "cancel" | "allocate_replica" | "allocate_stale_primary" | "allocate_empty_primary";

interface RequestedCommand {
  readonly name: CommandName;
  readonly parameters: CommandParameters;
}

interface CommandParameters {
  readonly index: string;
  readonly shard: number;
  readonly node?: string;
  readonly from_node?: string;
  readonly to_node?: string;
  readonly allow_primary?: boolean;
  readonly accept_data_loss?: boolean;
}

const shardKeys = ["index", "shard"];

const commandKeys: Readonly<Record<CommandName, readonly string[]>> = {
  move: [...shardKeys, "from_node", "to_node"],
  cancel: [...shardKeys, "node", "allow_primary"],
  allocate_replica: [...shardKeys, "node"],
  allocate_stale_primary: [...shardKeys, "node", "accept_data_loss"],
  allocate_empty_primary: [...shardKeys, "node", "accept_data_loss"],
};

interface RerouteBody {
  readonly commands: readonly RequestedCommand[];
  readonly isDryRun: boolean;
}

/** @throws RestError `x_content_parse_exception` */
export function* rerouteBodyOf(body: unknown): Steps<RerouteBody> {
  const fields = bodyFields(body ?? {}, ["commands", "dry_run"]);
  const isDryRun = flagField(fields["dry_run"], "dry_run") === true;
  const commands = fields["commands"] === undefined ? [] : fields["commands"];
  if (Array.isArray(commands)) {
    const toCommand = (one: unknown, at: number): RequestedCommand =>
      commandOf(one, `commands[${String(at)}]`);
    return { commands: yield* mapSteps(commands, toCommand), isDryRun };
  }
  const text = `[commands] must be a list, not ${shown(commands)}`;
  throw isJsonObject(commands) ? commandError("parse_exception", text) : contentError(text);
}

function commandError(type: string, reason: string): RestError {
  return commandsFieldError({ type, reason });
}

function commandsFieldError(cause: ErrorCause): RestError {
  return contentError(`failed to parse field [commands]: ${cause.reason}`, cause);
}

function commandOf(given: unknown, where: string): RequestedCommand {
  if (!isJsonObject(given)) {
    const text = `[${where}] must be an object with one command, not ${shown(given)}`;
    throw commandError("parse_exception", text);
  }
  const [name = "", other] = keysOf(given);
  if (!isCommandName(name)) {
    const known = Object.keys(commandKeys).join(", ");
    const text = `unknown command [${name}] in [${where}]; use one of [${known}]`;
    throw commandError("named_object_not_found_exception", text);
  }
  const command = { name, parameters: parametersOf(name, given[name], `${where}.${name}`) };
  if (other === undefined) return command;
  const text = `[${where}] must have only one command; put each into its own object`;
  throw commandError("parse_exception", text);
}

/**
 * `isOlder` is true for the commands `move` and `cancel`, for which OpenSearch reports different
 * types of parse errors than for the `allocate_*` commands.
 */
function parametersOf(name: CommandName, value: unknown, path: string): CommandParameters {
  const isOlder = name === "move" || name === "cancel";
  const invalid = isOlder ? "parse_exception" : "x_content_parse_exception";
  if (!isJsonObject(value) && !isOlder) {
    throw commandError(invalid, `[${path}] must be an object, not ${shown(value)}`);
  }
  const fields = isJsonObject(value) ? value : {};
  const keys = commandKeys[name];
  const unknown = keysOf(fields).find((key) => !keys.includes(key));
  if (unknown !== undefined) {
    const text = `unknown key [${unknown}] in [${path}]; use [${keys.join(", ")}]`;
    throw commandError(invalid, text);
  }
  const found = keys.map((key) => [key, fieldOf(fields, key, path, isOlder)] as const);
  return Object.fromEntries(found) as unknown as CommandParameters;
}

function fieldOf(fields: JsonObject, key: string, path: string, isOlder: boolean): unknown {
  const where = `${path}.${key}`;
  const missing = isOlder ? "parse_exception" : "illegal_argument_exception";
  try {
    if (key === "allow_primary" || key === "accept_data_loss") {
      return flagField(fields[key], where) ?? false;
    }
    const value =
      key === "shard" ? integerField(fields[key], where) : textField(fields[key], where);
    if (value !== undefined && value !== "" && !(typeof value === "number" && value < 0))
      return value;
  } catch (thrown) {
    if (!(thrown instanceof RestError)) throw thrown;
    throw commandsFieldError(causeOf(thrown, isOlder));
  }
  throw commandError(missing, `[${where}] is required`);
}

/** For `move` and `cancel` (`isOlder`), OpenSearch reports only the `caused_by` of the error. */
function causeOf({ type, message: reason, details }: RestError, isOlder: boolean): ErrorCause {
  const { caused_by: cause } = details;
  if (isOlder) return cause ?? { type: "parse_exception", reason };
  return { type, reason, ...(cause !== undefined && { caused_by: cause }) };
}

function isCommandName(name: string): name is CommandName {
  return Object.hasOwn(commandKeys, name);
}
