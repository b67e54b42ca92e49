/** Adds versions to the model of a document. A shard can forget the version of a deleted one. */
import type { Model } from "../../faults/linearizability/model.js";
import { type DocumentAnswer, type DocumentCall, documentModel } from "./document-model.js";

interface State {
  readonly document: (typeof documentModel)["init"];
  /** Undefined if the shard does not know the ID. */
  readonly version: number | undefined;
}

const writingResults = ["created", "updated", "deleted", "not_found"];

export const versionModel: Model<State, DocumentCall, DocumentAnswer> = {
  init: { document: documentModel.init, version: undefined },
  key: ({ document, version }) => `${documentModel.key(document)} ${version}`,
  partition: ({ id }) => id,
  isObservation: ({ action }, answer) =>
    action === "read" || ["conflict", "missing"].includes(answer?.result ?? ""),
  describe: (call, answer) =>
    `${Object.values(call.version ?? {}).join(" ")} ${documentModel.describe(call, answer)}`,
  step: (state, call, answer) => {
    const mayForget = state.document.text === "" && state.version !== undefined;
    const states =
      mayForget && call.action !== "read" ? [state, { ...state, version: undefined }] : [state];
    const next = states.flatMap((one) => stepOf(one, call, answer));
    // An observation must not change the state, or the checker could place it too early.
    if (
      next.length > 0 &&
      answer !== undefined &&
      !writingResults.includes(answer.result) &&
      mayForget
    )
      return [state];
    return next.length === 0 ? undefined : next;
  },
};

function stepOf(state: State, call: DocumentCall, answer: DocumentAnswer | undefined): State[] {
  if (isOutdated(call, state.version))
    return (answer?.result ?? "conflict") === "conflict" ? [state] : [];
  return (documentModel.step(state.document, call, answer) ?? []).flatMap((document) => {
    const isWritten = call.action !== "read" && document !== state.document;
    const version = isWritten ? (call.version?.value ?? (state.version ?? 0) + 1) : state.version;
    const isShown = answer?.version !== undefined && (isWritten || answer.result === "found");
    return isShown && answer.version !== version ? [] : { document, version };
  });
}

function isOutdated({ version: given }: DocumentCall, present: number | undefined): boolean {
  if (given === undefined || present === undefined) return false;
  return given.type === "external" ? given.value <= present : given.value < present;
}
