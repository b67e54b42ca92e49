/**
 * `/_cat` tables for features that masters do not have, such as tasks and plugins, and for
 * details that data nodes do not report, such as segments. They have all columns, but no rows.
 */
import { MasterError } from "../../../../common/base/errors.js";
import { jsonStart } from "../../../../common/base/large-json.js";
import {
  listed,
  right,
  tableBody,
  tableParameters,
  tableResponse,
  tableRoute,
  type Column,
  type Row,
  type Table,
} from "../responses/cat-table.js";
import { invalidRequest } from "../../../../common/rest/errors.js";
import { selectionParameters } from "../../../../common/rest/index-expressions.js";
import { selectedIndices, selectedOpenIndices } from "../requests/index-selection.js";
import { flagOf } from "../../../../common/rest/parameters.js";
import { readRoute, type ApiRoute } from "../../rest/route.js";
import { object, open, optionalBody } from "../../rest/schema.js";

type EmptyTable = Pick<Table, "columns" | "hiddenColumns" | "find">;

/** `check` throws if a request is invalid. */
function emptyTable(
  columns: readonly (string | Column<Row>)[],
  hiddenColumns: readonly string[] = [],
  check: (request: Parameters<Table["find"]>[0]) => unknown = () => undefined,
): EmptyTable {
  return {
    columns,
    hiddenColumns,
    find: async (request) => {
      await check(request);
      return listed([]);
    },
  };
}

const segmentColumns: EmptyTable["columns"] = [
  "index i idx: index name",
  "shard s sh: shard number",
  "prirep p pr primaryOrReplica: p for a primary, r for a replica",
  "ip: address of the node",
  "id: ID of the node",
  "segment seg: name of the segment",
  right("generation g gen: generation of the segment"),
  right("docs.count dc docsCount: documents"),
  right("docs.deleted dd docsDeleted: deleted documents"),
  right("size si: size on disk"),
  right("size.memory sm sizeMemory: size in memory"),
  "committed ic isCommitted: true if the segment is on disk",
  "searchable is isSearchable: true if the segment is searchable",
  "version v ver: version of Lucene",
  "compound ico isCompound: true if the segment is a compound file",
];

const taskColumns: EmptyTable["columns"] = [
  "id: id of the task with the node",
  "action ac: kind of task",
  "task_id ti: ID of the task",
  "parent_task_id pti: ID of the parent task",
  "type ty: type of the task",
  "start_time start: start time in epoch ms",
  "timestamp ts hms hhmmss: start time of day",
  "running_time_ns time: duration in nanoseconds",
  "running_time time: duration",
  "node_id ni: ID of the node",
  "ip i: address of the node",
  "port po: port of the node",
  "node n: name of the node",
  "version v: version of the node",
  "x_opaque_id x: X-Opaque-Id header of the request",
];
const hiddenTaskColumns = ["id", "running_time_ns", "node_id", "port", "version", "x_opaque_id"];
const tasks = emptyTable(taskColumns, hiddenTaskColumns);
const detailedTasks = emptyTable(
  [...taskColumns, "description desc: details", "resource_stats: used memory and processor time"],
  [...hiddenTaskColumns, "resource_stats"],
);

const pointInTimeSegments = emptyTable(segmentColumns, ["id"], ({ body }) => {
  const { pit_id: given = [] } = (body ?? {}) as { readonly pit_id?: unknown };
  const [id] = (Array.isArray(given) ? given : [given]) as readonly unknown[];
  if (id === undefined) throw invalidRequest("no pit ids specified");
  throw new MasterError(
    "invalid_argument",
    `invalid id: ${jsonStart(id, 1_000)}; masters have no PITs`,
  );
});

export const catEmptyRoutes: readonly ApiRoute[] = [
  tableRoute({
    paths: ["/_cat/pending_tasks"],
    summary: "Pending changes. Always empty, because changes are applied immediately",
    ...emptyTable([
      right("insertOrder o: task insertion order"),
      right("timeInQueue t: time in the queue"),
      "priority p: priority",
      "source s: cause of the change",
    ]),
  }),
  tableRoute({
    paths: ["/_cat/plugins"],
    summary: "Plugins. Always empty",
    ...emptyTable(
      [
        "id: unique node id",
        "name n: name of the node",
        "component c: name of the plugin",
        "version v: version of the plugin",
        "description d: description of the plugin",
      ],
      ["id", "description"],
    ),
  }),
  readRoute({
    paths: ["/_cat/tasks"],
    summary: "Tasks. Always empty",
    parameters: [
      ...tableParameters,
      "actions",
      "detailed",
      "nodes",
      "parent_task_id",
      "wait_for_completion",
    ],
    response: tableResponse,
    respond: async (request, deps) => {
      const { parent_task_id: parentId = "" } = request.query;
      if (parentId !== "" && !/^[^:]+:-?\d+$/.test(parentId)) {
        const text = `malformed task id ${parentId}; use the form [node:number]`;
        throw new MasterError("invalid_argument", text);
      }
      const table = flagOf(request.query, "detailed") ? detailedTasks : tasks;
      return { body: await tableBody(table, request, deps) };
    },
  }),
  tableRoute({
    paths: ["/_cat/fielddata", "/_cat/fielddata/:fields"],
    summary: "Memory for field data. Always empty, because data nodes do not report it",
    parameters: ["fields"],
    ...emptyTable([
      "id: node id",
      "host h: host name",
      "ip: address",
      "node n: name of the node",
      "field f: name of the field",
      "size s: used memory",
    ]),
  }),
  tableRoute({
    paths: ["/_cat/segments", "/_cat/segments/:index"],
    summary: "Segments. Always empty, because data nodes do not report them",
    parameters: ["index"],
    ...emptyTable(segmentColumns, ["id"], selectedOpenIndices),
  }),
  tableRoute({
    paths: ["/_cat/segment_replication", "/_cat/segment_replication/:index"],
    summary: "Replication of segments. Always empty, because data nodes replicate documents",
    parameters: [...selectionParameters, "active_only", "detailed", "index", "shards"],
    ...emptyTable(
      [
        "shardId s: shard Id",
        "target_node tnode: node of the replica",
        "target_host thost: host of the replica",
        "checkpoints_behind cpb: checkpoint lag",
        "bytes_behind bb: lag in bytes",
        "current_lag clag: replication lag",
        "last_completed_lag lcl: lag of the last completed replication",
        "rejected_requests rr: rejected requests",
      ],
      [],
      selectedIndices,
    ),
  }),
  readRoute({
    paths: ["/_cat/pit_segments"],
    summary: "Segments of a point in time (PIT). Masters have no PITs",
    parameters: tableParameters,
    body: optionalBody(object({ "pit_id?": open })),
    response: tableResponse,
    respond: async (request, deps) => ({
      body: await tableBody(pointInTimeSegments, request, deps),
    }),
  }),
  tableRoute({
    paths: ["/_cat/pit_segments/_all"],
    summary: "Segments of all points in time. Always empty",
    ...emptyTable(segmentColumns, ["id"]),
  }),
];
