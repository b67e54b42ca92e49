/** Handlers that create, list, roll over and delete data streams. */
import { assertDefined } from "../../../../common/base/assert.js";
import { MasterError, rejectionError, throwIfRejected } from "../../../../common/base/errors.js";
import type { Steps } from "../../../../common/base/steps.js";
import { shortened } from "../../../../common/base/text.js";
import { wire } from "../../../../common/net/protocol/load.js";
import type { HandlerRequest, ResponseOf } from "../../../../common/net/protocol/methods.js";
import { type Command, dryRun, requireValid } from "../../../state/commands.js";
import { newIndexWarnings } from "../../../state/indices/allocation-forecast.js";
import { indexWarnings } from "../../../state/lifecycle/warnings.js";
import type { ClusterState, IndexRecord } from "../../../../common/model/model.js";
import { streamNameProblem, streamsGate } from "../../../state/streams/stream-checks.js";
import { findStream, isStream } from "../../../state/streams/streams.js";
import type { CallContext } from "../../call-context.js";
import { runInSlicesIfLong } from "../../slicer.js";
import type { AllocationDeps } from "../allocation-deps.js";
import { requireText } from "../convert.js";
import { nowMsOf } from "../dangling-indices.js";
import { encodedParts } from "../encoded-records.js";
import { requireExplicitIndexNames } from "../explicit-names.js";
import { makeIndex, planIndex, writeOptions } from "../indices.js";
import type { AtLeader } from "../leader-calls.js";
import { nameBytesMax } from "../snapshots/limits.js";
import { requireNames } from "../snapshots/names.js";
import { type NextBackingIndex, nextBackingIndex } from "./next-index.js";
import { selectStreams, unknownStreams } from "./selection.js";
import { streamInfos } from "./stream-info.js";
import {
  type PlannedTemplate,
  planTemplate,
  requireRequestedValues,
  streamTemplate,
} from "./template.js";

interface PlannedStream {
  /** Undefined if an existing template applies. */
  readonly template: PlannedTemplate | undefined;
  readonly first: NextBackingIndex;
  /** The record that the first index would get. */
  readonly record: IndexRecord;
  readonly warnings: readonly string[];
}

export async function createDataStream(
  request: HandlerRequest<"CreateDataStream">,
  context: CallContext,
  deps: AllocationDeps,
): Promise<ResponseOf<"CreateDataStream">> {
  const { state } = await deps.reader.read("linearizable", context);
  const steps = planStream(request, state, nowMsOf(deps));
  const { template, first, record, warnings } = await runInSlicesIfLong(steps, deps.clock);
  if (!request.dry_run) {
    if (template !== undefined) await deps.writer.write(template.command, writeOptions(context));
    await makeIndex(first, context, deps);
  }
  return {
    index_name: first.name,
    template: first.stream.template,
    is_template_new: template !== undefined,
    policy: record.lifecycle?.policy ?? "",
    warnings: [...(template?.warnings ?? []), ...warnings],
  };
}

/** Tries both commands on a copy of the state, so that an invalid request leaves no template. */
function* planStream(
  { name, template: requested }: HandlerRequest<"CreateDataStream">,
  before: ClusterState,
  nowMs: number,
): Steps<PlannedStream> {
  throwIfRejected(streamsGate(before));
  const problem = streamNameProblem(requireText(name, "name"));
  if (problem !== undefined) throw new MasterError("invalid_argument", problem.message);
  if (isStream(before, name)) {
    const text = `data_stream [${name}] already exists`;
    throw new MasterError("index_already_exists", text, { stream: name });
  }
  const needsTemplate = requested !== null && (yield* streamTemplate(name, before)) === undefined;
  const template = needsTemplate ? yield* planTemplate(name, requested, before) : undefined;
  const state = template === undefined ? before : stateAfter(template.command, before, nowMs);
  const first = yield* nextBackingIndex(name, state);
  const { command, warnings } = yield* planIndex(first, state);
  yield;
  const after = stateAfter(command, state, nowMs);
  const record = assertDefined(after.indices.get(first.name), "the command creates the index");
  if (requested !== null && !needsTemplate) requireRequestedValues(requested, record);
  const managed = record.lifecycle === undefined ? [] : [record];
  const outlook = [
    ...newIndexWarnings(after, command),
    ...(yield* indexWarnings(after, managed, () => undefined, nowMs)),
  ];
  return { template, first, record, warnings: [...warnings, ...outlook] };
}

function stateAfter(command: Command, before: ClusterState, nowMs: number): ClusterState {
  requireValid(command);
  const { state, result } = dryRun(before, command, { nowMs, epoch: 0, uuid: "-".repeat(22) });
  if (!result.ok) throw rejectionError(result);
  return state;
}

export async function listDataStreams(
  { names }: HandlerRequest<"ListDataStreams">,
  { leader }: AtLeader,
  { clock, nodeReports }: AllocationDeps,
): Promise<Buffer> {
  const { state } = leader.view;
  requireStreams(names, state);
  const selection = selectStreams(names.length === 0 ? ["*"] : names, state);
  const streams = await runInSlicesIfLong(selection, clock);
  const infos = await runInSlicesIfLong(streamInfos(streams, state, nodeReports), clock);
  const parts = infos.map((info) => ({ streams: [info] }));
  return encodedParts(parts, wire.LifecycleAdmin.service.ListDataStreams.responseSerialize, clock);
}

export async function rollOverDataStream(
  { name }: HandlerRequest<"RollOverDataStream">,
  context: CallContext,
  deps: AllocationDeps,
): Promise<ResponseOf<"RollOverDataStream">> {
  const { state } = await deps.reader.read("linearizable", context);
  throwIfRejected(streamsGate(state));
  const stream = findStream(state, requireText(name, "name"));
  if (stream === undefined) throw streamNotFound(name);
  const next = await runInSlicesIfLong(nextBackingIndex(name, state), deps.clock);
  const rollover = { alias: name, indexName: stream.writeIndex.name, metConditions: {} };
  await makeIndex({ ...next, rollover }, context, deps);
  return { old_index: rollover.indexName, new_index: next.name };
}

export async function deleteDataStreams(
  request: HandlerRequest<"DeleteDataStreams">,
  context: CallContext,
  deps: AllocationDeps,
): Promise<ResponseOf<"DeleteDataStreams">> {
  const { state } = await deps.reader.read("linearizable", context);
  throwIfRejected(streamsGate(state));
  requireNames(request.names);
  requireExplicitIndexNames(request.names.join(), state);
  requireStreams(request.names, state);
  const streams = await runInSlicesIfLong(selectStreams(request.names, state), deps.clock);
  const names = streams.map(({ name }) => name);
  if (names.length > 0) {
    await deps.writer.write({ kind: "stream.delete", names }, writeOptions(context));
  }
  return { names, deleted_indices: streams.reduce((sum, { indices }) => sum + indices.length, 0) };
}

function requireStreams(names: readonly string[], state: ClusterState): void {
  const [unknown] = unknownStreams(names, state);
  if (unknown !== undefined) throw streamNotFound(unknown);
}

function streamNotFound(given: string): MasterError {
  const name = shortened(given, nameBytesMax);
  const text = `data stream not found: ${name}; to list them: \`quidditch-admin stream list\``;
  return new MasterError("index_not_found", text, { stream: name });
}
