/** The handler of AddGuessedFields. A call that would change nothing causes no log entry. */
import {
  hasErrorCode,
  invalidField,
  MasterError,
  rejectionError,
  throwIfRejected,
} from "../../../common/base/errors.js";
import { parseJson } from "../../../common/base/exact-number.js";
import type { Steps } from "../../../common/base/steps.js";
import { shortened } from "../../../common/base/text.js";
import type { HandlerRequest, HandlerResponse } from "../../../common/net/protocol/methods.js";
import { guesserProblem, guessProblem } from "../../state/commands/guessed-fields.js";
import { limits } from "../../../common/model/limits.js";
import { mappingError } from "../../state/mappings/field-types.js";
import { GrowingMapping, type Guess } from "../../state/mappings/growing-mapping.js";
import { requireDefined } from "../../state/mappings/mapping-references.js";
import { mappingText, toMappingTree, typeOf } from "../../state/mappings/mapping.js";
import { fieldAt, metadataFields, parseMapping } from "../../state/mappings/requested-mapping.js";
import type { ClusterState, IndexRecord } from "../../../common/model/model.js";
import { indexUuidNotFound, nodeNotFound } from "../../state/outcome.js";
import { changeBlock } from "../../state/settings/protections.js";
import type { CallContext } from "../call-context.js";
import { runInSlicesIfLong } from "../slicer.js";
import { requireText } from "./convert.js";
import { type WriteDeps, writeOptions } from "./indices.js";
import { isSameProcess, replacedProcessError } from "./node-registration.js";
import { isDeeper } from "../../../common/base/canonical-json.js";
import { indexSettings } from "../../../common/model/settings-table.js";

type Request = HandlerRequest<"AddGuessedFields">;

export async function addGuessedFields(
  request: Request,
  context: CallContext,
  deps: WriteDeps,
): Promise<HandlerResponse<"AddGuessedFields">> {
  requireValidRequest(request);
  const { state } = await deps.reader.read("linearizable", context);
  const index = requireOwnIndex(state, request);
  const deferred = { index_version: index.version, is_deferred: true };
  const block = blockOf(state, index);
  if (block !== undefined) return { ...deferred, problem: block };
  const { fields, mapping } = await runInSlicesIfLong(effectiveGuesses(index, request), deps.clock);
  const outcome = {
    is_full: mapping.isFull,
    problem: shortened(mapping.problem ?? "", limits.detailLengthMax),
  };
  if (fields.length === 0) return { ...outcome, index_version: index.version };
  const target = { name: index.name, expectedUuid: index.uuid, nodeId: request.node_id };
  try {
    await deps.writer.write({ kind: "index.guess", ...target, fields }, writeOptions(context));
  } catch (thrown) {
    if (!hasErrorCode(thrown, "limit_exceeded", "cluster_blocked")) throw thrown;
    return { ...deferred, problem: MasterError.from(thrown).message };
  }
  const { version, settings } = requireOwnIndex(deps.controlPlane.local().state, request);
  // A concurrent request can have raised the limit.
  return {
    ...outcome,
    is_full: mapping.isFull && settings === index.settings,
    index_version: version,
  };
}

function requireValidRequest(request: Request): void {
  for (const key of ["node_id", "index_name", "index_uuid"] as const)
    requireText(request[key], key);
  const { fields } = request;
  const { guessesCountMax: countMax, guessesLengthMax: lengthMax } = limits;
  const length = fields.reduce((sum, one) => sum + one.name.length + one.mapping_json.length, 0);
  if (fields.length <= countMax && length <= lengthMax) return;
  const text = `a call takes ${String(countMax)} fields with ${String(lengthMax)} characters; split it`;
  throw invalidField("fields", text);
}

function requireOwnIndex(state: ClusterState, request: Request): IndexRecord {
  const { node_id: nodeId, index_name: name, index_uuid: uuid } = request;
  const node = state.nodes.get(nodeId);
  if (node === undefined) throw rejectionError(nodeNotFound(nodeId));
  if (!isSameProcess(node, request)) throw replacedProcessError(node);
  const index = state.indices.get(name);
  if (index?.uuid !== uuid) throw rejectionError(indexUuidNotFound(name, uuid));
  throwIfRejected(guesserProblem(index, nodeId));
  return index;
}

/** A block of writes does not count, because the documents are stored already. */
function blockOf(state: ClusterState, { settings }: IndexRecord): string | undefined {
  const { key } = indexSettings.readOnlyBlock;
  return settings.custom[key] === "true"
    ? `the index has the block [${key}]`
    : changeBlock(state)?.message;
}

/** Returns the guesses that change the mapping, and the mapping with them. */
function* effectiveGuesses(
  index: IndexRecord,
  request: Request,
): Steps<{ readonly fields: readonly Guess[]; readonly mapping: GrowingMapping }> {
  const mapping = yield* GrowingMapping.of(index);
  const fields: Guess[] = [];
  for (const { name, mapping_json: json, is_mixed: isMixed } of request.fields) {
    const mark = { name, mapping: "", isMixed };
    try {
      throwIfRejected(guessProblem(mark));
      if (mapping.add(mark)) fields.push(mark);
      else {
        const guess = { ...mark, mapping: yield* normalized(index, name, json) };
        throwIfRejected(guessProblem(guess));
        if (mapping.add(guess)) fields.push(guess);
      }
    } catch (thrown) {
      if (!(thrown instanceof MasterError)) throw thrown;
      mapping.problem ??= `field [${name}]: ${thrown.message}`;
    }
    yield;
  }
  return { fields, mapping };
}

/** @throws MasterError if `PUT _mapping` would reject the field. */
function* normalized({ settings }: IndexRecord, name: string, json: string): Steps<string> {
  const path = name.split(".");
  if (metadataFields.has(path[0] ?? "")) throw mappingError("its name is reserved");
  const given = parsed(json);
  if (isDeeper(given, limits.jsonDepthMax)) throw mappingError("its mapping has too many levels");
  const tree = toMappingTree(yield* parseMapping({ properties: { [name]: given } }));
  yield* requireDefined(tree, settings.custom);
  const field = fieldAt(tree, path) ?? {};
  if (typeOf(field) === "alias") throw mappingError("an alias cannot have values");
  return mappingText(field) ?? "";
}

function parsed(json: string): unknown {
  try {
    return parseJson(json);
  } catch {
    throw mappingError("its mapping is not JSON");
  }
}
