/** `_tasks`. A master responds to each request that concerns no task of a data node. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { globOf } from "../../../common/base/glob.js";
import { splitAddress } from "../../../common/base/host-port.js";
import { pause } from "../../../common/host/pause.js";
import type { NodePermission } from "../../library/network/call-access.js";
import { invalidRequest, RestError } from "../../../common/rest/errors.js";
import { filtered } from "../../../common/rest/filter-path.js";
import { durationMsOf, flagOf, type Query, queryOf } from "../../../common/rest/parameters.js";
import { type NodeTasks, reportOf, type TaskId } from "../changes/cluster-tasks.js";
import { taskIdOf, tasksOn } from "../changes/cluster-tasks.js";
import { defaultTaskWaitMs, taskPollMs } from "../changes/limits.js";
import type { TaskReport } from "../changes/tasks.js";
import { requestBytes } from "../limits.js";
import { unsupported } from "../requests/errors.js";
import { wordOf } from "../requests/options.js";
import { causeOf } from "../requests/search-failures.js";
import { forward } from "./forwarding.js";
import { credentialsOf, type HttpDeps } from "./http-deps.js";
import { onResponseEnd } from "./response-end.js";
import { depsFor } from "./limited-deps.js";
import type { Caller } from "../../../common/security/access/callers.js";

interface TaskRequest {
  readonly caller: Caller;
  readonly id: TaskId | undefined;
  readonly query: Query;
  /** End of the time for `wait_for_completion`. */
  readonly endMs: number;
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal;
  /** Checks the client and the options, once the request is known to be for data nodes. */
  readonly accept: (permission: NodePermission) => Promise<void>;
}

/** Returns undefined if a master must respond. */
type Handler = (request: TaskRequest, deps: HttpDeps) => Promise<object | undefined>;

const waitParameters = ["task_id", "timeout", "wait_for_completion"];
const listParameters = [...waitParameters, "nodes", "actions", "parent_task_id", "group_by"];

export function addTaskRoutes(app: FastifyInstance, deps: HttpDeps): void {
  const serving =
    (handler: Handler, parameters: readonly string[]) =>
    async (request: FastifyRequest, reply: FastifyReply): Promise<unknown> => {
      const parsed = await taskRequestOf(request, reply, parameters, deps);
      if (parsed === undefined) return forward(request, reply, deps);
      const body = await deps.budget.holding((hold) => {
        hold(requestBytes);
        return handler(parsed, depsFor(parsed.caller, deps));
      });
      if (body === undefined) return forward(request, reply, deps);
      const { query } = parsed;
      reply.type("application/json; charset=UTF-8");
      return JSON.stringify(filtered(body, query), undefined, flagOf(query, "pretty") ? 2 : 0);
    };
  app.get("/_tasks", serving(list, [...listParameters, "detailed"]));
  app.get("/_tasks/:id", serving(get, waitParameters));
  app.post("/_tasks/_cancel", serving(cancel, listParameters));
  app.post("/_tasks/:id/_cancel", serving(cancel, listParameters));
}

async function taskRequestOf(
  { raw, method, params, query: given, url, routeOptions }: FastifyRequest,
  reply: FastifyReply,
  parameters: readonly string[],
  { access, clock }: HttpDeps,
): Promise<TaskRequest | undefined> {
  const name = `${method} ${routeOptions.url}`;
  const aborter = new AbortController();
  onResponseEnd(raw, reply.raw, () => {
    aborter.abort();
  });
  const caller = await access.require(credentialsOf(raw), name, "read");
  const { id: inPath } = params as Query;
  if (inPath !== undefined && taskIdOf(inPath) === undefined) return undefined;
  const query = queryOf(given, parameters, url);
  const idText = inPath ?? query["task_id"] ?? "";
  const id = taskIdOf(idText);
  // No task has a parent.
  if ((id === undefined && idText !== "") || (query["parent_task_id"] ?? "") !== "")
    return undefined;
  const endMs = clock.monotonicMs() + (durationMsOf(query, "timeout") ?? defaultTaskWaitMs);
  const accept = async (permission: NodePermission): Promise<void> => {
    await access.require(credentialsOf(raw), name, permission);
    wordOf("format", query["format"], ["json"]);
    wordOf("group_by", query["group_by"], ["nodes", "parents", "none"]);
    filtered({}, query);
  };
  return { caller, id, query, endMs, signal: aborter.signal, accept };
}

/** The failures in a result can quote documents. */
async function get(request: TaskRequest, deps: HttpDeps): ReturnType<Handler> {
  if (request.id === undefined) return undefined;
  await request.accept("read_documents");
  if (flagOf(request.query, "wait_for_completion")) return finalReportOf(request.id, request, deps);
  return reportOf(deps, request.id);
}

async function list(request: TaskRequest, deps: HttpDeps): ReturnType<Handler> {
  const found = await findTasks(request, deps);
  if (found.length === 0) return undefined;
  await request.accept("read");
  await awaitAll(found, request, deps);
  return listingOf(found, request.query, deps);
}

async function cancel(request: TaskRequest, deps: HttpDeps): ReturnType<Handler> {
  const found = await findTasks(request, deps);
  if (found.length === 0) return undefined;
  await request.accept("write_documents");
  const nodeIds = found.map(({ nodeId }) => nodeId);
  const cancelled = await selectOn(nodeIds, { ...request, cancels: true }, deps);
  await awaitAll(cancelled, request, deps);
  return listingOf(cancelled, request.query, deps);
}

async function findTasks(request: TaskRequest, deps: HttpDeps): Promise<NodeTasks[]> {
  const { id, query } = request;
  const { view, tasks } = deps;
  const names = namesIn(query["nodes"]);
  if (id !== undefined) {
    if (names.length > 0) throw invalidRequest("task id cannot be used together with node ids");
    return selectOn([id.nodeId], request, deps);
  }
  const nodeIds = new Set([tasks.nodeId, ...view.nodes.keys()]);
  const all = await selectOn([...nodeIds], request, deps);
  // As in OpenSearch, a node that has left the cluster is not a failure.
  return all
    .filter(({ nodeId, error }) => !error || view.nodes.get(nodeId)?.isHealthy === true)
    .filter(({ nodeId }) => names.length === 0 || names.some((one) => isNamed(nodeId, one, deps)));
}

function isNamed(nodeId: string, name: string, { tasks }: HttpDeps): boolean {
  if (name.includes(":")) throw unsupported(`[nodes] with an attribute`, "use names of nodes");
  if (name === "_local") return nodeId === tasks.nodeId;
  return name === "_all" || globOf(name)(nodeId);
}

function namesIn(text = ""): string[] {
  return text.split(",").filter((name) => name !== "");
}

/** Returns only the nodes with a running task or an error. */
async function selectOn(
  nodeIds: readonly string[],
  { id, query, cancels = false }: TaskRequest & { readonly cancels?: boolean },
  deps: HttpDeps,
): Promise<NodeTasks[]> {
  const selection = { number: id?.number ?? 0, actions: namesIn(query["actions"]), cancels };
  const all = await Promise.all(nodeIds.map((nodeId) => tasksOn(deps, nodeId, selection)));
  return all.filter(({ reports, error }) => error !== undefined || reports[0]?.completed === false);
}

async function awaitAll(
  nodes: readonly NodeTasks[],
  request: TaskRequest,
  deps: HttpDeps,
): Promise<void> {
  if (!flagOf(request.query, "wait_for_completion")) return;
  for (const { task } of nodes.flatMap(({ reports }) => reports)) {
    await finalReportOf({ nodeId: task.node, number: task.id }, request, deps);
  }
}

async function finalReportOf(
  id: TaskId,
  { endMs, signal }: TaskRequest,
  deps: HttpDeps,
): Promise<TaskReport> {
  for (;;) {
    const report = await reportOf(deps, id);
    if (report.completed) return report;
    const leftMs = endMs - deps.clock.monotonicMs();
    if (leftMs <= 0 || signal.aborted) {
      const text = `task [${id.nodeId}:${id.number}] is still running; use a longer [timeout]`;
      throw new RestError(408, "timeout_exception", text);
    }
    await pause(deps.clock, Math.min(leftMs, taskPollMs), signal);
  }
}

function listingOf(found: readonly NodeTasks[], query: Query, { view }: HttpDeps): object {
  const omitted = flagOf(query, "detailed") ? [] : ["status", "description"];
  const infoOf = ({ task }: TaskReport): object =>
    Object.fromEntries(Object.entries(task).filter(([name]) => !omitted.includes(name)));
  const byId = (reports: readonly TaskReport[]): object =>
    Object.fromEntries(reports.map((one) => [`${one.task.node}:${one.task.id}`, infoOf(one)]));
  const failures = found.flatMap(({ nodeId, error }) => (error ? [failureOf(nodeId, error)] : []));
  const head = failures.length > 0 ? { node_failures: failures } : {};
  const all = found.flatMap(({ reports }) => reports);
  if (query["group_by"] === "none") return { ...head, tasks: all.map(infoOf) };
  if (query["group_by"] === "parents") return { ...head, tasks: byId(all) };
  const nodes = found
    .filter(({ error }) => error === undefined)
    .map(({ nodeId: name, reports }) => {
      const ip = view.nodes.get(name)?.address;
      const place =
        ip === undefined ? {} : { transport_address: ip, host: splitAddress(ip).host, ip };
      return [name, { name, ...place, roles: ["data"], tasks: byId(reports) }] as const;
    });
  return { ...head, nodes: Object.fromEntries(nodes) };
}

function failureOf(nodeId: string, error: RestError): object {
  const reason = `Failed node [${nodeId}]`;
  return { type: "failed_node_exception", reason, node_id: nodeId, caused_by: causeOf(error) };
}
