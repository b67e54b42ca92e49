/** `/_tasks`: masters do not track requests as tasks, so all lists are empty. */
import { MasterError } from "../../../../common/base/errors.js";
import { invalidNumber, invalidRequest, RestError } from "../../../../common/rest/errors.js";
import { namesIn } from "../requests/metric-selection.js";
import { listedNodes } from "../responses/node-list.js";
import { durationMsOf, type Query } from "../../../../common/rest/parameters.js";
import { readRoute, type ApiRoute } from "../../rest/route.js";
import { mapOf, object, open, responseBody } from "../../rest/schema.js";

const listParameters = ["nodes", "actions", "parent_task_id", "group_by", "timeout"];
const tasks = responseBody("Tasks", object({ "nodes?": mapOf(open), "tasks?": {} }));

export const taskRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/_tasks"],
    summary: "Tasks. Always empty",
    parameters: [...listParameters, "detailed", "wait_for_completion"],
    response: tasks,
    respond: ({ query }) => ({ body: validatedEmptyList(query) }),
  }),
  readRoute({
    paths: ["/_tasks/:task_id"],
    summary: "A task. There are none",
    parameters: ["timeout", "wait_for_completion"],
    response: responseBody("Task", open),
    respond: (request, deps) => {
      const { id, nodeId } = parseTaskId(request.part("task_id"));
      durationMsOf(request.query, "timeout");
      const cause = { type: "index_not_found_exception", reason: "no such index [.tasks]" };
      const resource = { "resource.type": "index_expression", "resource.id": ".tasks" };
      const missing = { ...cause, index: ".tasks", index_uuid: "_na_", ...resource };
      const notRunning = `task [${id}] isn't running and hasn't stored its results`;
      const type = "resource_not_found_exception";
      const isKnown = listedNodes(request.view, deps).some((node) => node.id === nodeId);
      const unknownNode =
        `task [${id}] belongs to the node [${nodeId}] which isn't part of the cluster and there ` +
        "is no record of the task";
      throw new RestError(404, type, isKnown ? notRunning : unknownNode, {
        root_cause: [missing],
        caused_by: isKnown ? missing : { type, reason: notRunning, caused_by: missing },
      });
    },
  }),
  readRoute({
    methods: ["POST"],
    paths: ["/_tasks/_cancel", "/_tasks/:task_id/_cancel"],
    summary: "Cancelling tasks has no effect, because there are none",
    parameters: [...listParameters, "wait_for_completion"],
    response: tasks,
    respond: (request, deps) => {
      const list = validatedEmptyList(request.query);
      const taskId = request.part("task_id");
      if (taskId === "") return { body: list };
      const { id, nodeId } = parseTaskId(taskId);
      if (namesIn(request.query["nodes"] ?? "").length > 0) {
        throw invalidRequest("task id cannot be used together with node ids");
      }
      const isKnown = listedNodes(request.view, deps).some((node) => node.id === nodeId);
      const cause = isKnown
        ? { type: "resource_not_found_exception", reason: `task [${id}] is not found` }
        : {
            type: "no_such_node_exception",
            reason: `No such node [${nodeId}]`,
            node_id: nodeId,
          };
      const failure = {
        type: "failed_node_exception",
        reason: `Failed node [${nodeId}]`,
        node_id: nodeId,
        caused_by: cause,
      };
      return { body: { node_failures: [failure], ...list } };
    },
  }),
];

function validatedEmptyList(query: Query): object {
  const { group_by: groupBy = "nodes", parent_task_id: parentId = "" } = query;
  durationMsOf(query, "timeout");
  if (parentId !== "") parseTaskId(parentId);
  if (groupBy === "nodes") return { nodes: {} };
  if (groupBy === "parents") return { tasks: {} };
  if (groupBy === "none") return { tasks: [] };
  const text = `[group_by] must be one of [nodes], [parents] or [none] but was [${groupBy}]`;
  throw new MasterError("invalid_argument", text);
}

function parseTaskId(id: string): { readonly id: string; readonly nodeId: string } {
  const colon = id.lastIndexOf(":");
  const number = id.slice(colon + 1);
  const reason = `malformed task id ${id}; use NODE:NUMBER`;
  if (colon < 0) throw new MasterError("invalid_argument", reason);
  if (!/^-?\d+$/.test(number)) throw invalidNumber(reason, number);
  return { id, nodeId: id.slice(0, colon) };
}
