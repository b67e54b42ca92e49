/** Gives an index disk format 2: with its first copy, or after all its copies are converted. */
import { assertDefined } from "../../../common/base/assert.js";
import { type Draft, findIndex, inEpoch } from "../draft.js";
import { natural, string } from "../../../common/model/codec.js";
import type { IndexRecord } from "../../../common/model/model.js";
import { convertedFormats, firstFormats, isFormat2Allowed } from "../nodes/disk-formats.js";
import { type CommandResult, done, isRejection, rejected, rejection } from "../outcome.js";
import { indexTargetProblem, naturalProblem } from "../validation.js";
import { introducedBy } from "../versions.js";
import type { CommandTable } from "./definition.js";

export interface IndexSwitchFormat {
  readonly kind: "index.switchFormat";
  readonly epoch: number;
  readonly name: string;
  readonly expectedUuid: string;
  /** Version of the state in which all assigned and all in-sync copies had reported format 2. */
  readonly checkedVersion: number;
}

export const formatCommands: CommandTable<IndexSwitchFormat> = {
  "index.switchFormat": {
    codec: { epoch: natural, name: string, expectedUuid: string, checkedVersion: natural },
    validate: (command) =>
      indexTargetProblem(command) ??
      naturalProblem("epoch", command.epoch) ??
      naturalProblem("checked version", command.checkedVersion),
    apply: inEpoch(switchFormat),
    since: introducedBy("diskFormats", "disk format 2"),
  },
};

function switchFormat(draft: Draft, command: IndexSwitchFormat): CommandResult {
  const index = findIndex(draft, command);
  if (isRejection(index)) return rejected(index);
  const { name, uuid, shards } = index;
  if (index.formats !== undefined) return done(uuid);
  if (!isFormat2Allowed(draft.before, index.engineKind)) {
    const text = `not all data nodes for index [${name}] support disk format 2; upgrade them`;
    return rejected(rejection("wrong_state", text, { index: name }));
  }
  if (shards.some(({ version }) => version > command.checkedVersion)) {
    const text = `the copies of index [${name}] have changed; check their formats again`;
    return rejected(rejection("version_conflict", text, { index: name }));
  }
  draft.setMetadata(name, { formats: convertedFormats });
  return done(uuid);
}

/** Sets the engine kind and the formats of an index whose first copy goes to this node. */
export function bindToEngine(draft: Draft, index: IndexRecord, nodeId: string): void {
  const node = assertDefined(draft.node(nodeId), "a copy goes to a registered node");
  const { engineKind } = node;
  const isSameKind = engineKind === index.engineKind;
  if (isSameKind && index.formats !== undefined) return;
  const { formats } = firstFormats(draft.before, node);
  const hasFormats = (formats ?? index.formats) !== undefined;
  if (isSameKind && !hasFormats) return;
  // The index keeps its version, so that a conditional change after its creation has no conflict.
  draft.setMetadata(index.name, { engineKind, ...(hasFormats && { formats }) }, index.version);
}
