/**
 * Translates between the calls of the document model and HTTP. The text of a document is the
 * sequence of its field names, so an update appends to it.
 */
import type { DocumentAnswer, DocumentCall } from "../../sim/replication/document-model.js";
import type { JsonResponse } from "../../support/node/http-requests.js";
import { documentWaitMs, valueLength } from "./limits.js";

export interface DocumentBody {
  readonly result?: string;
  readonly found?: boolean;
  readonly _source?: object;
  readonly _seq_no?: number;
  readonly _primary_term?: number;
  readonly error?: { readonly type: string; readonly reason: string };
}

/** The ID of a call is the name of the index, a slash, and the ID of the document. */
export function requestOf(call: DocumentCall): [line: string, body?: object] {
  const { action, id, text, expected } = call;
  const path = (endpoint: string): string => `/${id.replace("/", `/${endpoint}/`)}`;
  const [term, sequence] = expected?.split("/") ?? [];
  const condition = term === undefined ? "" : `&if_primary_term=${term}&if_seq_no=${sequence}`;
  const query = `?timeout=${String(documentWaitMs)}ms${condition}`;
  const doc = { [text]: "word".padEnd(valueLength) };
  switch (action) {
    case "read":
      return [`GET ${path("_doc")}`];
    case "delete":
      return [`DELETE ${path("_doc")}${query}`];
    case "index":
      return [`PUT ${path("_doc")}${query}`, doc];
    case "create":
      return [`PUT ${path("_create")}${query}`, doc];
    case "update":
    case "upsert":
      return [`POST ${path("_update")}${query}`, { doc, doc_as_upsert: action === "upsert" }];
  }
}

/** `failed` means that the node has promised that the call has no effect. */
export function answerOf({
  status,
  body,
}: JsonResponse<DocumentBody>): DocumentAnswer | "failed" | "unknown" | "unexpected" {
  const { error, found, result, _source: source = {} } = body;
  if (status === 503) return error?.reason.includes("may have been applied") ? "unknown" : "failed";
  const plain = { text: "", stamp: "" };
  if (error?.type === "version_conflict_engine_exception") return { ...plain, result: "conflict" };
  if (error?.type === "document_missing_exception") return { ...plain, result: "missing" };
  if (found === false) return { ...plain, result: "missing" };
  const stamp = `${String(body._primary_term)}/${String(body._seq_no)}`;
  if (found === true) return { result: "found", text: Object.keys(source).join(""), stamp };
  return result === undefined ? "unexpected" : { result, text: "", stamp };
}
