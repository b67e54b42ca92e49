/** The behaviour of one document if all calls ran one after another. */
import type { ExternalVersion } from "../../../src/node/library/documents.js";
import type { Model } from "../../faults/linearizability/model.js";

export interface DocumentCall {
  readonly action: "read" | "index" | "create" | "update" | "upsert" | "delete";
  readonly id: string;
  readonly text: string;
  /** Term and sequence number that the document must have. */
  readonly expected: string | undefined;
  /** Only version-model.ts obeys it. */
  readonly version?: ExternalVersion | undefined;
}

export interface DocumentAnswer {
  readonly result: string;
  readonly text: string;
  /** Term and sequence number. */
  readonly stamp: string;
  readonly version?: number | undefined;
}

interface State {
  /** Empty if the document does not exist. */
  readonly text: string;
  /** Empty until a client has seen it. */
  readonly stamp: string;
}

export const documentModel: Model<State, DocumentCall, DocumentAnswer> = {
  init: { text: "", stamp: "" },
  key: ({ text, stamp }) => `${text} ${stamp}`,
  partition: ({ id }) => id,
  isObservation: ({ action }, answer) =>
    action === "read" || ["conflict", "missing", "not_found"].includes(answer?.result ?? ""),
  describe: ({ action, text, expected }, answer) =>
    `${action} ${text} ${expected ?? ""} -> ${Object.values(answer ?? ["unknown"]).join(" ")}`,
  step: (state, call, answer) => {
    if (call.action === "read") return read(state, answer);
    const { result, text } = effectOf(state, call);
    if (answer !== undefined && answer.result !== result) return undefined;
    return [text === undefined ? state : { text, stamp: text === "" ? "" : (answer?.stamp ?? "") }];
  },
};

function read(state: State, answer: DocumentAnswer | undefined): State[] | undefined {
  if (answer === undefined) return [state];
  const isRight = answer.text === state.text && ["", answer.stamp].includes(state.stamp);
  return isRight ? [{ text: answer.text, stamp: answer.stamp }] : undefined;
}

/** A client expects only stamps that it has seen, so an unseen stamp never matches. */
function effectOf(state: State, call: DocumentCall): { result: string; text?: string } {
  const { action, text, expected } = call;
  const exists = state.text !== "";
  if (action === "update" && !exists) return { result: "missing" };
  const isConflict = expected !== undefined && (!exists || expected !== state.stamp);
  if (isConflict || (action === "create" && exists)) return { result: "conflict" };
  if (action === "delete") return { result: exists ? "deleted" : "not_found", text: "" };
  const isMerged = action === "update" || action === "upsert";
  return { result: exists ? "updated" : "created", text: isMerged ? state.text + text : text };
}
