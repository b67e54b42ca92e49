/**
 * QuidditchIndex objects, which represent indices in `kubectl`. Each index has one object, of one
 * of two types:
 *
 * - **An object of a user.** The masters never write its `spec`, only its `status`, a finalizer and
 *   a label. Each new generation of the spec is applied once, as a whole. Later changes through
 *   quidditch-admin, REST or gRPC are not reverted: the condition `Synced` becomes False and
 *   describes the difference, until the spec is changed again.
 * - **A view**, with the label `quidditch.io/view`. The leader creates it for an index without an
 *   object, and its `spec` follows the cluster. It becomes an object of a user when another client
 *   writes its spec, according to `metadata.managedFields`.
 *
 * The spec is not enforced continuously: that would immediately revert changes that an
 * administrator makes in an emergency, or that the master makes when a disk is full. Changes are
 * not written back to the spec either: GitOps tools and the master would overwrite each other
 * forever.
 *
 * **Deletion.** `spec.deletionPolicy` decides what happens to the index when its object is deleted.
 * With `Delete`, the default for users, the index is deleted with its object. With `Retain`, the
 * index stays and gets a new view. Views have `Retain` and keep it when a user takes them over, so
 * by default `kubectl delete qidx --all` deletes only indices whose objects users created. An index
 * also stays if the namespace of its object or the CRD is being deleted, because uninstalling must
 * not delete all documents. Only the index that the object created or took over is deleted, never a
 * later one with the same name.
 */
import {
  clusterLabel,
  type Condition,
  hasForeignSpec,
  type KubeObject,
  viewLabel,
} from "./kube-object.js";
import { compareStrings } from "../../../common/base/sorted.js";

/** See config/kubernetes/crds/quidditchindices.yaml. */
export interface IndexSpec {
  /** Name of the index, if it differs from the name of the object. */
  readonly index?: string;
  readonly shards: number;
  readonly replicas?: number;
  readonly refreshInterval?: string;
  readonly codec?: string;
  readonly deletionPolicy?: "Delete" | "Retain";
  readonly settings?: Readonly<Record<string, string>>;
  readonly mappings?: unknown;
}

export type IndexObjectState = "CREATING" | "ACTIVE" | "DELETING" | "ERROR";

export interface ListedCopy {
  readonly shardId: number;
  readonly nodeId: string;
  readonly state: string;
  readonly isPrimary: boolean;
}

export interface IndexStatus {
  readonly observedGeneration?: number;
  readonly index?: string;
  /** UUID of the index that belongs to the object. */
  readonly uuid?: string;
  readonly state?: IndexObjectState;
  readonly health?: "green" | "yellow" | "red";
  readonly shards?: number;
  readonly replicas?: number;
  /** Started copies and all copies, for example 9/10. */
  readonly active?: string;
  readonly message?: string;
  /** Version of the cluster state that the status is based on. */
  readonly version?: number;
  /** Names in `spec.settings` that were applied. */
  readonly givenSettings?: readonly string[];
  readonly conditions?: readonly Condition[];
  readonly shardAllocations?: readonly ListedCopy[];
  readonly unlistedCopies?: number;
}

export type IndexObject = KubeObject<IndexSpec, IndexStatus>;

export const indexFinalizer = "quidditch.io/index-protection";

export function indexNameOf({ name, spec }: IndexObject): string {
  return spec.index ?? name;
}

export function isView(object: IndexObject): boolean {
  return object.metadata.labels?.[viewLabel] === "true" && !hasForeignSpec(object);
}

/**
 * Finds the objects of an index by the name of the index. There should be one, but users can create
 * several.
 */
export class IndexClaims {
  readonly #clusterName: string;
  readonly #objectsByIndex = new Map<string, Map<string, IndexObject>>();

  constructor(clusterName: string) {
    this.#clusterName = clusterName;
  }

  names(): Iterable<string> {
    return this.#objectsByIndex.keys();
  }

  /** Records a change of an object, and returns the names of the affected indices. */
  note(before: KubeObject | undefined, after: KubeObject | undefined): readonly string[] {
    const names = new Set<string>();
    if (before !== undefined) {
      const name = indexNameOf(before as IndexObject);
      const others = this.#objectsByIndex.get(name);
      others?.delete(before.name);
      if (others?.size === 0) this.#objectsByIndex.delete(name);
      names.add(name);
    }
    if (after !== undefined && this.#isOurs(after)) {
      const name = indexNameOf(after as IndexObject);
      const all = this.#objectsByIndex.get(name) ?? new Map<string, IndexObject>();
      this.#objectsByIndex.set(name, all.set(after.name, after as IndexObject));
      names.add(name);
    }
    return [...names];
  }

  /**
   * Only the first of the returned objects controls the index. Objects of users come before views,
   * and older ones before newer ones.
   */
  of(indexName: string): readonly IndexObject[] {
    const objects = [...(this.#objectsByIndex.get(indexName)?.values() ?? [])];
    const rankOf = (object: IndexObject): string =>
      `${isView(object) ? 1 : 0} ${object.metadata.creationTimestamp ?? ""} ${object.name}`;
    return objects.sort((a, b) => compareStrings(rankOf(a), rankOf(b)));
  }

  /** An object without `clusterLabel` belongs to the first cluster that sets this label on it. */
  #isOurs({ metadata }: KubeObject): boolean {
    return (metadata.labels?.[clusterLabel] ?? this.#clusterName) === this.#clusterName;
  }
}
