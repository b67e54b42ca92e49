/** `/_snapshot/{repository}/{snapshot}`: creates, lists, restores and deletes snapshots. */
import { MasterError } from "../../../../common/base/errors.js";
import { mapSteps } from "../../../../common/base/steps.js";
import { resolveNames } from "../../../../common/rest/dated-names.js";
import { noSuchIndex } from "../../../../common/rest/index-expressions.js";
import { flagOf } from "../../../../common/rest/parameters.js";
import type { CallContext } from "../../call-context.js";
import { completionPollMs } from "../../limits.js";
import { changeRoute, readRoute } from "../../rest/route.js";
import type {
  ApiRoute,
  ChangeRequest,
  HttpDeps,
  ReadRequest,
  RouteResponse,
} from "../../rest/route.js";
import {
  acknowledged,
  all,
  flag,
  listOf,
  mapOf,
  object,
  open,
  optionalBody,
  outcomeCountsSchema,
  responseBody,
  text,
} from "../../rest/schema.js";
import { BodySection } from "../requests/body-section.js";
import { selectIndices } from "../requests/index-selection.js";
import {
  contentOf,
  creationSchema,
  restoreOf,
  restoreSchema,
} from "../requests/snapshot-bodies.js";
import { findSnapshots, repositoryContext, untilComplete } from "../requests/snapshot-calls.js";
import {
  briefSnapshotBody,
  failureBody,
  shardCounts,
  snapshotBody,
  statusBody,
} from "../responses/snapshots.js";

const snapshotPath = "/_snapshot/:repository/:snapshot";
const summaryFields = { snapshot: text, indices: listOf(text), "shards?": outcomeCountsSchema };
const snapshotSchema = object({ ...summaryFields, ...all(text, "uuid state") });
const statusSchema = object({
  ...all(text, "snapshot repository uuid state"),
  ...all(open, "shards_stats stats"),
  indices: mapOf(open),
});
const statusResponse = responseBody("SnapshotStatus", object({ snapshots: listOf(statusSchema) }));

export const snapshotRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: [snapshotPath],
    summary: "Snapshots of a repository, oldest first",
    parameters: ["ignore_unavailable", "verbose"],
    response: responseBody("Snapshots", object({ snapshots: listOf(snapshotSchema) })),
    respond: async (request, deps) => {
      const names = request.part("snapshot").split(",");
      const { snapshots, warnings } = await findSnapshots(request, { names }, deps);
      const toBody = request.query["verbose"] === "false" ? briefSnapshotBody : snapshotBody;
      const bodies = await request.slicer.runAll(mapSteps(snapshots, toBody));
      return { body: { snapshots: bodies }, warnings };
    },
  }),
  readRoute({
    paths: ["/_snapshot/_status", "/_snapshot/:repository/_status"],
    summary: "Progress of the running snapshots",
    parameters: ["ignore_unavailable"],
    hasStats: true,
    response: statusResponse,
    respond: (request, deps) => {
      const given = request.part("repository");
      const repository = given === "_all" ? "" : given;
      const jobs = [...request.view.state.snapshotJobs.values()];
      // Exporters poll this route, and it usually needs no call to the leader.
      const hasJob = jobs.some((job) => repository === "" || job.repository === repository);
      if (!hasJob) return { body: { snapshots: [] } };
      return showStatus(request, { repository, names: ["_current"] }, deps);
    },
  }),
  readRoute({
    paths: [`${snapshotPath}/_status`, `${snapshotPath}/:index/_status`],
    summary: "Stage and size of each shard of snapshots",
    parameters: ["ignore_unavailable"],
    hasStats: true,
    response: statusResponse,
    respond: (request, deps) =>
      showStatus(request, { names: request.part("snapshot").split(",") }, deps),
  }),
  changeRoute({
    methods: ["PUT", "POST"],
    paths: [snapshotPath],
    operation: "CreateSnapshot",
    summary: "Take a snapshot",
    parameters: ["wait_for_completion"],
    body: optionalBody(creationSchema),
    response: responseBody(
      "SnapshotCreated",
      object({ "accepted?": flag, "snapshot?": snapshotSchema }),
    ),
    respond: createSnapshot,
  }),
  changeRoute({
    methods: ["DELETE"],
    paths: [snapshotPath],
    operation: "DeleteSnapshots",
    summary: "Delete snapshots, and cancel them if they are running",
    response: acknowledged,
    respond: async (change, deps) => {
      const names = change.part("snapshot").split(",");
      const request = { repository: change.part("repository"), names };
      await deps.api.call("DeleteSnapshots", request, await repositoryContext(change, deps));
      return { acknowledged: true };
    },
  }),
  changeRoute({
    methods: ["POST"],
    paths: [`${snapshotPath}/_restore`],
    operation: "RestoreSnapshot",
    summary: "Create indices from a snapshot",
    parameters: ["wait_for_completion"],
    body: optionalBody(restoreSchema),
    response: responseBody(
      "SnapshotRestored",
      object({ "accepted?": flag, "snapshot?": object(summaryFields) }),
    ),
    respond: restoreSnapshot,
  }),
];

async function showStatus(
  request: ReadRequest,
  selection: { readonly repository?: string; readonly names: string[] },
  deps: HttpDeps,
): Promise<RouteResponse> {
  const found = await findSnapshots(request, { ...selection, with_shards: true }, deps);
  const named = new Set((request.part("index") || "_all").split(","));
  const isAll = named.delete("_all");
  const snapshots: object[] = [];
  for (const snapshot of found.snapshots) {
    const stored = new Set(snapshot.indices);
    const missing = [...named].find((name) => !stored.has(name));
    if (missing !== undefined && !flagOf(request.query, "ignore_unavailable")) {
      throw noSuchIndex(missing);
    }
    const shards = snapshot.shards.filter((shard) => isAll || named.has(shard.index_name));
    const steps = statusBody({ ...snapshot, shards }, deps.clock.wallMs());
    snapshots.push(await request.slicer.runAll(steps));
  }
  return { body: { snapshots }, warnings: found.warnings };
}

async function createSnapshot(change: ChangeRequest, deps: HttpDeps): Promise<unknown> {
  const repository = change.part("repository");
  const nowMs = deps.clock.wallMs();
  const name = resolveNames(change.part("snapshot"), nowMs);
  const body = new BodySection(change.body, creationSchema);
  const content = { ...contentOf(body), indices: await indicesOf(body, change, nowMs) };
  const request = { repository, name, content };
  const firstContext = await repositoryContext(change, deps);
  const { uuid } = await deps.api.call("CreateSnapshot", request, firstContext);
  if (!flagOf(change.query, "wait_for_completion")) return { accepted: true };

  const polled = { repository, names: [uuid], ignore_unavailable: true, wait_ms: completionPollMs };
  const poll = async (context: CallContext): Promise<object | undefined> => {
    const [snapshot] = (await deps.api.call("ListSnapshots", polled, context)).snapshots;
    if (snapshot === undefined) {
      const reason = `[${repository}:${name}] is missing: it was deleted, or its result could not be stored; \`quidditch-admin status\` shows problems of the repository`;
      throw new MasterError("snapshot_not_found", reason);
    }
    return snapshot.state === "IN_PROGRESS" ? undefined : snapshotBody(snapshot);
  };
  return { snapshot: await untilComplete(change, `/_snapshot/${repository}/${name}`, poll, deps) };
}

/** Resolves date math. Also resolves patterns if the body has options that the gRPC API lacks. */
async function indicesOf(
  body: BodySection,
  change: ChangeRequest,
  nowMs: number,
): Promise<string[]> {
  const names = body.names("indices");
  const expression = names.length === 0 ? "*" : resolveNames(names.join(), nowMs);
  if (!body.has("expand_wildcards") && !body.has("allow_no_indices")) return expression.split(",");
  const query = {
    expand_wildcards: body.has("expand_wildcards") ? body.names("expand_wildcards").join() : "all",
    allow_no_indices: String(body.flag("allow_no_indices") ?? true),
    ignore_unavailable: String(body.flag("ignore_unavailable") ?? false),
  };
  const { state } = await change.read();
  const selected = await change.slicer.runAll(selectIndices(expression, query, state));
  // An empty list would select all indices.
  return selected.length === 0 ? ["*", "-*"] : selected.map(({ name }) => name);
}

async function restoreSnapshot(change: ChangeRequest, deps: HttpDeps): Promise<unknown> {
  const request = {
    repository: change.part("repository"),
    snapshot: change.part("snapshot"),
    ...(await change.slicer.runAll(restoreOf(change.body))),
  };
  const firstContext = await repositoryContext(change, deps);
  const started = await deps.api.call("RestoreSnapshot", request, firstContext);
  change.warn(started.warnings);
  if (!flagOf(change.query, "wait_for_completion")) return { accepted: true };

  const uuids = started.indices.map(({ uuid }) => uuid);
  const poll = async (context: CallContext): Promise<object | undefined> => {
    // An empty list would select the indices of other restores.
    if (uuids.length === 0) return { shards: { total: 0, failed: 0, successful: 0 } };
    const polled = { index_uuids: uuids, wait_ms: completionPollMs };
    const progress = await deps.api.call("GetRestore", polled, context);
    if (!progress.is_finished) return undefined;
    const failures = progress.failures.map(failureBody);
    return { shards: shardCounts(progress), ...(failures.length > 0 && { failures }) };
  };
  const result = await untilComplete(change, "/_recovery", poll, deps);
  const indices = started.indices.map(({ name }) => name);
  return { snapshot: { snapshot: started.snapshot, indices, ...result } };
}
