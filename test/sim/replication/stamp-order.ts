/**
 * Limits the search of the checker to the order that the stamps of the writes give. An order that
 * it finds is valid for the plain model too. Many concurrent writes exceed the steps of that model.
 */
import type { Model } from "../../faults/linearizability/model.js";
import type { History } from "./clients.js";
import type { DocumentAnswer, DocumentCall } from "./document-model.js";

type DocumentModel<State> = Model<State, DocumentCall, DocumentAnswer>;

const writeResults: readonly string[] = ["created", "updated", "deleted"];

export function inStampOrder<State>(
  model: DocumentModel<State>,
  history: History,
): DocumentModel<{ readonly state: State; readonly writesCount: number }> {
  const ranks = new Map<DocumentAnswer | undefined, number>();
  for (const calls of Map.groupBy(history, ({ input }) => input.id).values()) {
    const answers = calls
      .flatMap(({ output }) => output ?? [])
      .filter(({ result, stamp }) => writeResults.includes(result) && stamp !== "")
      .sort((a, b) => a.stamp.localeCompare(b.stamp, "en", { numeric: true }));
    for (const [rank, answer] of answers.entries()) ranks.set(answer, rank);
  }
  return {
    ...model,
    init: { state: model.init, writesCount: 0 },
    key: ({ state, writesCount }) => `${writesCount} ${model.key(state)}`,
    step: ({ state, writesCount }, call, answer) => {
      const rank = ranks.get(answer);
      if (rank !== undefined && rank !== writesCount) return undefined;
      const count = rank === undefined ? writesCount : rank + 1;
      return model.step(state, call, answer)?.map((next) => ({ state: next, writesCount: count }));
    },
  };
}
