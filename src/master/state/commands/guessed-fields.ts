/** The command that adds the fields which a primary has found in its documents. */
import { assertDefined } from "../../../common/base/assert.js";
import { canonicalMembers } from "../../../common/base/canonical-text.js";
import type { Steps } from "../../../common/base/steps.js";
import { type Draft, findIndex } from "../draft.js";
import { boolean, list, object, string } from "../../../common/model/codec.js";
import { sharedMappings } from "../encoding/state-size.js";
import { limits } from "../../../common/model/limits.js";
import { GrowingMapping, type Guess } from "../mappings/growing-mapping.js";
import { mappingTextSteps } from "../mappings/mapping.js";
import { declaredVersionOf } from "../../../common/model/index-formats.js";
import { type IndexRecord, isActive, primaryOf } from "../../../common/model/model.js";
import {
  type CommandResult,
  done,
  isRejection,
  rejected,
  type Rejection,
  rejection,
} from "../outcome.js";
import { changeBlock } from "../settings/protections.js";
import { indexTargetProblem, invalid, nodeIdProblem } from "../validation.js";
import { introducedBy } from "../versions.js";
import type { CommandTable } from "./definition.js";
import { mappingsProblem } from "./mappings.js";

/** Skips each field that is invalid, exists already, or exceeds a limit. */
export interface IndexGuess {
  readonly kind: "index.guess";
  readonly name: string;
  readonly expectedUuid: string;
  readonly nodeId: string;
  readonly fields: readonly Guess[];
}

export const guessCommands: CommandTable<IndexGuess> = {
  "index.guess": {
    block: changeBlock,
    codec: {
      name: string,
      expectedUuid: string,
      nodeId: string,
      fields: list(object<Guess>({ name: string, mapping: string, isMixed: boolean })),
    },
    validate: (command) =>
      indexTargetProblem(command) ??
      nodeIdProblem(command.nodeId) ??
      (command.fields.length > limits.guessesCountMax
        ? invalid("fields", `must have at most ${String(limits.guessesCountMax)} items`)
        : undefined),
    apply: addGuesses,
    since: introducedBy("guessedFields", "adding the fields of documents to a mapping"),
  },
};

/** Rejects a node that may not add fields to this index. */
export function guesserProblem(
  { name, formats, shards }: IndexRecord,
  nodeId: string,
): Rejection | undefined {
  const details = { index: name, nodeId };
  if (formats === undefined) {
    return rejection(
      "wrong_state",
      `index [${name}] has disk format 1, so it takes no guessed fields`,
      details,
    );
  }
  if (shards.map(primaryOf).some((copy) => copy?.nodeId === nodeId && isActive(copy)))
    return undefined;
  const text = `node [${nodeId}] has no primary of index [${name}], so it may not add fields`;
  return rejection("wrong_state", text, details);
}

/** Rejects a field with which a mapping would be invalid. */
export function guessProblem({ name, mapping }: Guess): Rejection | undefined {
  const path = name.split(".", limits.mappingDepthMax + 1);
  const field = mapping || "{}";
  if (canonicalMembers(field, limits.jsonDepthMax)?.has("properties") !== false) {
    return invalid("mapping", "must be canonical JSON of an object without properties");
  }
  return mappingsProblem(
    path.reduceRight((inner, part) => `{"properties":{${JSON.stringify(part)}:${inner}}}`, field),
  );
}

function* addGuesses(draft: Draft, command: IndexGuess): Steps<CommandResult> {
  const index = findIndex(draft, command);
  if (isRejection(index)) return rejected(index);
  const why = guesserProblem(index, command.nodeId);
  if (why !== undefined) return rejected(why);
  const mapping = yield* GrowingMapping.of(index);
  let hasChanged = false;
  for (const guess of command.fields) {
    if (guessProblem(guess) === undefined && mapping.add(guess)) hasChanged = true;
    yield;
  }
  if (!hasChanged) return done(index.uuid);
  const text = assertDefined(
    yield* mappingTextSteps(yield* mapping.tree()),
    "the depth of each field was checked",
  );
  draft.setMetadata(index.name, {
    mappings: sharedMappings(draft.before, text),
    guessSpan: { from: declaredVersionOf(index), to: draft.version },
  });
  return done(index.uuid);
}
