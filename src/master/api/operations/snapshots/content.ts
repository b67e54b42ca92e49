/** Checks the content that a snapshot or a policy requests, and resolves index expressions. */
import { isJsonObject } from "../../../../common/base/canonical-json.js";
import { invalidField } from "../../../../common/base/errors.js";
import type { Steps } from "../../../../common/base/steps.js";
import { selectCandidates, snapshotCandidates } from "../../../leader/controller.js";
import type { SnapshotContent__Output as Content } from "../../../../common/generated/quidditch/master/SnapshotContent.js";
import type { CatalogIndex, IndexCatalog } from "../../../../common/rest/index-expressions.js";
import type { ClusterState } from "../../../../common/model/model.js";
import type { SnapshotOptions } from "../../../../common/model/snapshot-job.js";
import { withMasterErrors } from "../index-catalog.js";
import { groupByStream } from "../../../../common/model/stream.js";
import { expressionPartsCountMax, metadataBytesMax } from "./limits.js";

type Selection = Pick<Content, "indices" | "ignore_unavailable">;

export const defaultContent: Content = {
  indices: [],
  ignore_unavailable: false,
  partial: false,
  metadata_json: "",
};

/** @throws MasterError */
export function optionsOfContent(content: Content): SnapshotOptions {
  const { metadata_json: metadataJson, include_global_state: includesGlobalState = true } = content;
  if (metadataJson !== "" && !isSmallObject(metadataJson)) {
    const text = `metadata must be a JSON object of at most ${String(metadataBytesMax)} bytes`;
    throw invalidField("metadata", text);
  }
  return { includesGlobalState, allowsPartial: content.partial, metadataJson };
}

function isSmallObject(json: string): boolean {
  try {
    return Buffer.byteLength(json) <= metadataBytesMax && isJsonObject(JSON.parse(json));
  } catch {
    return false;
  }
}

/** Splits the entries that contain commas. @throws MasterError */
export function expressionParts(indices: readonly string[]): string[] {
  const parts = indices.length === 0 ? [] : indices.join().split(",", expressionPartsCountMax + 1);
  if (parts.length > expressionPartsCountMax) {
    const text = `[indices] has more than ${String(expressionPartsCountMax)} names; use patterns`;
    throw invalidField("indices", text);
  }
  return parts;
}

/** @throws MasterError */
export function selectInCluster(
  selection: Selection,
  state: ClusterState,
): Steps<readonly string[]> {
  return select(selection, snapshotCandidates(state));
}

/** @throws MasterError */
export function selectAmong(
  selection: Selection,
  names: Iterable<string>,
): Steps<readonly string[]> {
  const index = { state: "open", settings: { custom: {} } } as const;
  const indices = new Map<string, CatalogIndex>(Array.from(names, (name) => [name, index]));
  const streams = groupByStream(indices.keys());
  for (const [name, members] of streams) {
    const backingIndex = { ...index, stream: { name } };
    for (const member of members) indices.set(member, backingIndex);
  }
  return select(selection, {
    indices,
    aliasNames: () => streams.keys(),
    indexNamesOf: (name) => streams.get(name) ?? [],
    isHiddenAlias: () => false,
    filterOf: () => "",
  });
}

function* select(selection: Selection, catalog: IndexCatalog): Steps<readonly string[]> {
  const indices = expressionParts(selection.indices);
  const ignoresUnavailable = selection.ignore_unavailable;
  return yield* withMasterErrors(selectCandidates({ indices, ignoresUnavailable }, catalog));
}
