/** A data stream accepts only new documents, and its backing indices only changes to old ones. */
import type { Operation } from "../../library/documents.js";
import type { IndexView } from "../../library/routing/cluster-view.js";
import { illegalArgument, type RestError } from "../../../common/rest/errors.js";
import { isStreamName } from "./index-names.js";
import type { UpdateOptions } from "./staged-writer.js";

type Write = Operation & UpdateOptions;

/** Returns the error for a write that its target does not accept. */
export type WriteCheck = (write: Write) => RestError | undefined;

/**
 * Returns undefined for an index outside a stream. All writes to a name share one error.
 *
 * @param name The name in the request, which was resolved to `index`.
 */
export function streamCheckOf(name: string, index: IndexView): WriteCheck | undefined {
  const stream = index.stream?.name;
  if (stream === undefined) return undefined;
  let error: RestError | undefined;
  return isStreamName(name, index)
    ? ({ action }) => (action === "create" ? undefined : (error ??= onlyCreate(stream)))
    : (write) => (mayCreate(write) ? (error ??= noCreate(stream, index.name)) : undefined);
}

function mayCreate({ action, expected, upsert }: Write): boolean {
  if (action === "index") return expected === undefined;
  return action === "create" || action === "upsert" || upsert !== undefined;
}

function onlyCreate(stream: string): RestError {
  return illegalArgument(
    "only write ops with an op_type of create are allowed in data streams; " +
      `add documents to [${stream}] with the action [create], ` +
      "and send updates and deletions to the backing index of the document",
  );
}

function noCreate(stream: string, indexName: string): RestError {
  return illegalArgument(
    `this write could create a document in the backing index [${indexName}]; ` +
      `send new documents to the data stream [${stream}], and change a document ` +
      "with an update without upsert, or with [if_seq_no] and [if_primary_term]",
  );
}
