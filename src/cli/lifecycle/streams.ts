/** Implements `stream list`, `stream show`, `stream rollover` and `stream delete`. */
import { assertDefined } from "../../common/base/assert.js";
import { counted } from "../../common/base/counted.js";
import { commandFor } from "../../common/base/text.js";
import type { DataStreamInfo__Output } from "../../common/generated/quidditch/master/DataStreamInfo.js";
import { callBudgetMs, changeCall, type CommandContext, confirmed, show } from "../context.js";
import { orDash, renderTable, right, sizeText, timeText } from "../output/table.js";
import { type Plan, readPlan } from "./managed-indices.js";
import { nextStepText } from "./plan-view.js";
import { warnIfDeletionIsFinal } from "../indices/deleted-indices.js";

type Stream = DataStreamInfo__Output;

const sizeColumns = [right("DOCUMENTS"), right("SIZE")];

export async function listStreams(names: string[], context: CommandContext): Promise<void> {
  const response = await context.client.read("ListDataStreams", { names }, callBudgetMs(context));
  const columns = ["STREAM", "HEALTH", "POLICY", right("INDICES"), ...sizeColumns];
  const rows = response.streams.map(({ name, health, policy, indices }) => [
    name,
    health,
    orDash(policy),
    String(indices.length),
    ...sizeCells(indices),
  ]);
  const none =
    names.length === 0
      ? "no data streams. To create one: quidditch-admin stream create STREAM --keep 30d"
      : `no data stream matches ${names.join()}`;
  show(response, () => (rows.length === 0 ? [none] : renderTable(columns, rows)), context);
}

/** Adds up the sizes that are known. */
function sizeCells(indices: Stream["indices"]): string[] {
  if (indices.every(({ documents }) => documents === undefined)) return ["-", "-"];
  const sumOf = (field: "documents" | "bytes"): number =>
    indices.reduce((sum, index) => sum + (index[field] ?? 0), 0);
  return [String(sumOf("documents")), sizeText(sumOf("bytes"))];
}

export async function showStream(name: string, context: CommandContext): Promise<void> {
  const stream = await readStream(name, context);
  const plan = await readPlan({ indices: [name] }, context);
  show({ ...stream, lifecycle: plan.indices }, () => streamLines(stream, plan), context);
}

function streamLines(stream: Stream, plan: Plan): string[] {
  const { name, health, policy, template, timestamp_field: field } = stream;
  const explained = new Map(plan.indices.map((index) => [index.index_uuid, index]));
  const rows = stream.indices.map((index) => {
    const lifecycle = explained.get(index.uuid);
    return [
      index.name,
      timeText(index.created_at_ms),
      ...sizeCells([index]),
      orDash(lifecycle?.state ?? ""),
      lifecycle === undefined ? "-" : nextStepText(lifecycle),
    ];
  });
  const policyText = policy === "" ? "no policy" : `policy ${policy}`;
  return [
    `stream ${name}: ${health}, ${policyText}, template ${template}, timestamp field ${field}`,
    "",
    ...renderTable(["INDEX", "CREATED", ...sizeColumns, "STATE", "NEXT"], rows),
    "",
    `For all steps: quidditch-admin ${commandFor("lifecycle plan", name)}`,
  ];
}

export async function rollOver(name: string, context: CommandContext): Promise<void> {
  const call = changeCall(commandFor("stream show", name), context);
  const response = await context.client.change("RollOverDataStream", { name }, call);
  show(response, () => [`stream ${name} now writes to ${response.new_index}`], context);
}

export async function deleteStream(name: string, given: CommandContext): Promise<void> {
  await warnIfDeletionIsFinal(given);
  const context = await confirmed(`Delete stream ${name} and all its documents?`, given);
  const call = changeCall("stream list", context);
  const response = await context.client.change("DeleteDataStreams", { names: [name] }, call);
  const lines = [
    `deleted stream ${name} with ${counted(response.deleted_indices, "index", "indices")}`,
    "To see what can be restored: quidditch-admin index deleted",
  ];
  show(response, () => lines, context);
}

/** @throws FatalError if the stream does not exist. */
export async function readStream(name: string, context: CommandContext): Promise<Stream> {
  const request = { names: [name] };
  const { streams } = await context.client.read("ListDataStreams", request, callBudgetMs(context));
  return assertDefined(streams[0], "the masters reject the name of a missing stream");
}
