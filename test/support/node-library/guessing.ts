/** The view of the indices and the guessed fields of a simulated node with disk format 2. */
import { lastResult } from "../../../src/common/base/last-result.js";
import type { NewField } from "../../../src/node/library/engine.js";
import type {
  IndexVersion,
  IndexVersions,
} from "../../../src/node/library/routing/cluster-view.js";
import { markOf } from "../../../src/master/state/mappings/guess-marks.js";
import { propertiesOf, toMappingTree, typeOf } from "../../../src/master/state/mappings/mapping.js";
import type { ClusterState, IndexRecord } from "../../../src/common/model/model.js";

/** Returns the name and the type of the only field of a document. */
export type FieldOf = (body: string) => readonly string[];

const lastFields = lastResult<ReturnType<typeof propertiesOf>>();

export function mappedFields({ mappings }: IndexRecord): ReturnType<typeof propertiesOf> {
  return lastFields([mappings], () => propertiesOf(toMappingTree(mappings)));
}

/** Returns the change that the mapping needs for this field, if any. */
export function lackedFields(
  index: IndexRecord | undefined,
  [name = "", type]: readonly string[],
): NewField[] {
  if (index?.formats === undefined) return [];
  const known = mappedFields(index)[name];
  if (known !== undefined && (typeOf(known) === type || markOf(known) !== "true")) return [];
  return [{ name, mappingJson: JSON.stringify({ type }), isMixed: known !== undefined }];
}

export class SimulatedView implements IndexVersions {
  indices: ReadonlyMap<string, IndexRecord & IndexVersion> = new Map();
  readonly #listeners: ((index: IndexVersion) => void)[] = [];
  #source: ClusterState["indices"] | undefined;

  onIndex(listener: (index: IndexVersion) => void): void {
    this.#listeners.push(listener);
  }

  update({ indices }: ClusterState): void {
    if (indices === this.#source) return;
    this.#source = indices;
    const views = indices
      .sortedValues()
      .map((one) => ({ ...one, format: one.formats?.current ?? 1 }));
    this.indices = new Map(views.map((one) => [one.name, one]));
    for (const one of views) for (const listener of this.#listeners) listener(one);
  }
}
