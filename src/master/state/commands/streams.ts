/** The command that deletes data streams. `index.create` creates them and rolls them over. */
import type { Steps } from "../../../common/base/steps.js";
import { deleteBlock, type Draft } from "../draft.js";
import { list, string } from "../../../common/model/codec.js";
import { type CommandResult, done, indexNotFound, rejected } from "../outcome.js";
import { deletionBlock } from "../settings/protections.js";
import { streamsGate } from "../streams/stream-checks.js";
import { findStream, type Stream } from "../streams/streams.js";
import { batchProblem, firstProblem, indexTargetProblem } from "../validation.js";
import type { CommandTable } from "./definition.js";

/** Turns all indices of these streams into tombstones, or none. */
export interface StreamDelete {
  readonly kind: "stream.delete";
  readonly names: readonly string[];
}

export const streamCommands: CommandTable<StreamDelete> = {
  "stream.delete": {
    block: deletionBlock,
    codec: { names: list(string) },
    validate: ({ names }) => batchProblem(names, (name) => indexTargetProblem({ name })),
    apply: deleteStreams,
    since: streamsGate,
  },
};

function* deleteStreams(draft: Draft, { names }: StreamDelete): Steps<CommandResult> {
  const streams: Stream[] = [];
  for (const name of new Set(names)) {
    const stream = findStream(draft.before, name);
    if (stream === undefined) return rejected(indexNotFound(name));
    const why = firstProblem(stream.indices, (index) => deleteBlock(draft.before, index));
    if (why !== undefined) return rejected(why);
    streams.push(stream);
    yield;
  }
  for (const index of streams.flatMap(({ indices }) => indices)) {
    draft.deleteIndex(index);
    yield;
  }
  return done();
}
