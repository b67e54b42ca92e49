/** `/_data_stream`: creates, lists and deletes data streams, and shows their sizes. */
import { mapSteps, type Steps } from "../../../../common/base/steps.js";
import { noSuchIndex, selectionParameters } from "../../../../common/rest/index-expressions.js";
import {
  LazyJson,
  lazyObject,
  type Member,
  membersInSteps,
} from "../../../../common/rest/lazy-json.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { findStream, type Stream, streamNames } from "../../../state/streams/streams.js";
import { requireExplicitIndexNames } from "../../operations/explicit-names.js";
import { selectStreams, unknownStreams } from "../../operations/streams/selection.js";
import { streamHealth } from "../../operations/streams/stream-info.js";
import { streamTemplate } from "../../operations/streams/template.js";
import {
  type ApiRoute,
  type ChangeRequest,
  changeRoute,
  type HttpDeps,
  type ReadRequest,
  readRoute,
  type RouteResponse,
} from "../../rest/route.js";
import {
  acknowledged,
  all,
  count,
  listOf,
  object,
  outcomeCountsSchema,
  responseBody,
  text,
} from "../../rest/schema.js";
import { requireUnblocked } from "../requests/index-selection.js";
import { shardsSummary, sumOf } from "./index-stats.js";
import { requireAllowedNames } from "../../operations/limited-state.js";
import {
  limitOfChange,
  requireCreatable,
  withoutForbiddenNames,
} from "../requests/limited-changes.js";

const streamSchema = object({
  ...all(text, "name status template?"),
  timestamp_field: object({ name: text }),
  indices: listOf(object({ index_name: text, index_uuid: text })),
  generation: count,
});

const statsSchema = object({
  _shards: outcomeCountsSchema,
  ...all(count, "data_stream_count backing_indices total_store_size_bytes"),
  data_streams: listOf(
    object({
      data_stream: text,
      ...all(count, "backing_indices store_size_bytes maximum_timestamp"),
    }),
  ),
});

export const dataStreamRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/_data_stream", "/_data_stream/:name"],
    summary: "Data streams with their indices",
    parameters: ["expand_wildcards"],
    response: responseBody("DataStreams", object({ data_streams: listOf(streamSchema) })),
    respond: listStreams,
  }),
  readRoute({
    paths: ["/_data_stream/_stats", "/_data_stream/:name/_stats"],
    summary: "Sizes of data streams. Only a data node fills in `maximum_timestamp`",
    parameters: selectionParameters,
    hasStats: true,
    response: responseBody("DataStreamStats", statsSchema),
    respond: streamStats,
  }),
  changeRoute({
    methods: ["PUT"],
    paths: ["/_data_stream/:name"],
    operation: "CreateDataStream",
    summary: "Create a data stream from its index template",
    response: acknowledged,
    respond: createStream,
  }),
  changeRoute({
    methods: ["DELETE"],
    paths: ["/_data_stream/:name"],
    operation: "DeleteDataStreams",
    summary: "Delete data streams with all their indices",
    response: acknowledged,
    respond: deleteStreams,
  }),
];

async function createStream(change: ChangeRequest, deps: HttpDeps): Promise<unknown> {
  const name = change.part("name");
  requireCreatable(name, change, deps);
  try {
    change.warn((await deps.api.call("CreateDataStream", { name }, change.context)).warnings);
  } catch (thrown) {
    throw withoutForbiddenNames(thrown, limitOfChange(change, deps));
  }
  return { acknowledged: true };
}

/** Unlike in OpenSearch, an index or an alias also gets 404. Clients of 0.6 can rely on that. */
function selectedStreams({ view, part, slicer }: ReadRequest): Promise<Stream[]> {
  const { state } = view;
  const names = (part("name") || "*").split(",").filter((name) => name !== "");
  requireAllowedNames(names, state);
  const [unknown] = unknownStreams(names, state);
  if (unknown !== undefined) throw noSuchIndex(unknown);
  return slicer.runAll(selectStreams(names, state));
}

async function listStreams(request: ReadRequest): Promise<RouteResponse> {
  const items = membersInSteps(await selectedStreams(request), function* (stream) {
    const template = yield* streamTemplate(stream.name, request.view.state);
    return {
      ...(yield* streamBody(stream)),
      status: yield* streamHealth(stream),
      ...(template && { template: template.name }),
    };
  });
  return { body: lazyObject({ data_streams: new LazyJson("[]", items) }) };
}

function* streamBody({ name, timestampField, indices, generation }: Stream): Steps<object> {
  return {
    name,
    timestamp_field: { name: timestampField },
    indices: yield* mapSteps(indices, (one) => ({ index_name: one.name, index_uuid: one.uuid })),
    generation,
  };
}

/** The part of `/_cluster/state`. Empty if there is no stream. */
export function streamMembers(state: ClusterState): readonly Member[] {
  const named = streamNames(state).map((name) => ({ name }));
  if (named.length === 0) return [];
  const members = membersInSteps(named, function* ({ name }) {
    const stream = findStream(state, name);
    return stream && (yield* streamBody(stream));
  });
  return [["data_stream", lazyObject({ data_stream: new LazyJson("{}", members) })]];
}

async function streamStats(request: ReadRequest, { stats }: HttpDeps): Promise<RouteResponse> {
  const streams = await selectedStreams(request);
  const indices = streams.flatMap((stream) => stream.indices);
  const shardStats = await stats.shardsOf(indices, request.context);
  const sum = await request.slicer.runAll(sumOf(indices, shardStats));
  const items = membersInSteps(streams, function* (stream) {
    return {
      data_stream: stream.name,
      backing_indices: stream.indices.length,
      store_size_bytes: (yield* sumOf(stream.indices, shardStats)).total.bytes,
      maximum_timestamp: 0,
    };
  });
  const body = lazyObject({
    _shards: shardsSummary(sum),
    data_stream_count: streams.length,
    backing_indices: indices.length,
    total_store_size_bytes: sum.total.bytes,
    data_streams: new LazyJson("[]", items),
  });
  return { body };
}

/** As in OpenSearch, an unknown name is no error. */
async function deleteStreams(change: ChangeRequest, { api }: HttpDeps): Promise<unknown> {
  const { state } = await change.read();
  const expression = change.part("name");
  requireExplicitIndexNames(expression, state);
  const given = expression.split(",");
  requireAllowedNames(given, state);
  const streams = await change.slicer.runAll(selectStreams(given, state));
  for (const { indices } of streams) requireUnblocked(indices, "delete");
  const names = streams.map(({ name }) => name);
  if (names.length > 0) await api.call("DeleteDataStreams", { names }, change.context);
  const [unknown] = unknownStreams(given, state);
  if (unknown !== undefined) change.warn([`there is no data stream [${unknown}]`]);
  return { acknowledged: true };
}
