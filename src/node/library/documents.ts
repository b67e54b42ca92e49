/** The interface through which a program writes, reads and searches the documents of a cluster. */

export interface Operation {
  /** `update` merges the source into an existing document. `upsert` also creates a missing one. */
  readonly action: "index" | "create" | "update" | "upsert" | "delete";
  readonly id: string;
  /** True if the ID was generated for this call. An existing document is then a conflict. */
  readonly hasNewId?: boolean;
  /** Omitted for `delete`. */
  readonly source?: Uint8Array;
  /** Applies the operation only to the document with these values. */
  readonly expected?: { readonly sequence: number; readonly term: number };
  /** Only for `index` and `delete`, without `expected`. A primary of 0.7 gives `unavailable`. */
  readonly version?: ExternalVersion;
}

/** The version that the document gets. With a lower one than the present, it is a conflict. */
export interface ExternalVersion {
  /** With `external`, an equal version is a conflict, too. */
  readonly type: "external" | "external_gte";
  /** From 0 to `Number.MAX_SAFE_INTEGER`. */
  readonly value: number;
}

export type Outcome =
  | {
      /**
       * `not_found` is a deletion of a missing document, and `missing` an update of one. After
       * `unchanged`, `conflict` and `missing`, the numbers are those of the present document.
       */
      readonly result:
        "created" | "updated" | "deleted" | "not_found" | "unchanged" | "conflict" | "missing";
      readonly sequence: number;
      readonly term: number;
      /** This and `term` are 0 if the shard does not know the ID. */
      readonly version: number;
    }
  | { readonly result: "invalid"; readonly type: string; readonly reason: string }
  | Failure;

export interface Failure {
  /** Only after `unknown`, a write may have been applied, or may still be applied once. */
  readonly result: "no_index" | "closed" | "blocked" | "rejected" | "unavailable" | "unknown";
  readonly reason: string;
  /** Only with `unavailable`: true if the node of the primary has too many requests. */
  readonly isOverloaded?: boolean;
}

export type ReadResult =
  | {
      readonly result: "found";
      readonly body: Uint8Array;
      readonly sequence: number;
      readonly term: number;
      readonly version: number;
    }
  | { readonly result: "missing" }
  | Failure;

export type SearchResult = { readonly result: "found"; readonly bytes: Uint8Array } | Failure;

/** The methods repeat their calls during a failover. They return failures instead of throwing. */
export interface Documents {
  /**
   * Returns one outcome for each operation. Operations on one ID apply in their order. A successful
   * one is on the disks of all in-sync copies.
   */
  write(index: string, operations: readonly Operation[]): Promise<Outcome[]>;
  /** Returns one result for each ID. Reads and writes are linearizable. */
  read(index: string, ids: readonly string[]): Promise<ReadResult[]>;
  /** Returns the result of each shard, or one failure if the index cannot be used. */
  search(index: string, query: Uint8Array): Promise<SearchResult[]>;
}
