/**
 * Statistics of copies, indices and nodes, as in `/_stats` and `/_nodes/stats`. Data nodes report
 * documents and sizes. All other values are "idle": constants for an index that was never used.
 */
import { ExactNumber } from "../../../../common/base/exact-number.js";
import { sortedBy } from "../../../../common/base/sorted.js";
import { isActive, type ShardCopy, type ShardRecord } from "../../../../common/model/model.js";
import { constantMembers, zeros } from "./joined-properties.js";
import type { CopyStats } from "../../rest/stats.js";
import type { Query } from "../../../../common/rest/parameters.js";
import {
  LazyJson,
  type Member,
  type Step,
  type TextRun,
} from "../../../../common/rest/lazy-json.js";
import { relocationPartnerOf } from "./shard-routing.js";

const uploadOfSegments = {
  total_upload_size: zeros("started_bytes succeeded_bytes failed_bytes"),
  refresh_size_lag: zeros("total_bytes max_bytes"),
  ...zeros("max_refresh_time_lag_in_millis total_time_spent_in_millis"),
  pressure: { total_rejections: 0 },
};

const downloadOfSegments = {
  total_download_size: zeros("started_bytes succeeded_bytes failed_bytes"),
  total_time_spent_in_millis: 0,
};

const uploadOfTranslog = {
  total_uploads: zeros("started failed succeeded"),
  total_upload_size: zeros("started_bytes failed_bytes succeeded_bytes"),
};

export const idleStatistics: Readonly<Record<string, object>> = {
  indexing: {
    ...zeros(`index_total index_time_in_millis index_current index_failed delete_total
      delete_time_in_millis delete_current noop_update_total`),
    is_throttled: false,
    throttle_time_in_millis: 0,
    doc_status: {},
  },
  get: {
    total: 0,
    getTime: "0s",
    ...zeros(`time_in_millis exists_total exists_time_in_millis missing_total
      missing_time_in_millis current`),
  },
  search: zeros(`open_contexts query_total query_time_in_millis query_current concurrent_query_total
    concurrent_query_time_in_millis concurrent_query_current concurrent_avg_slice_count fetch_total
    fetch_time_in_millis fetch_current scroll_total scroll_time_in_millis scroll_current
    point_in_time_total point_in_time_time_in_millis point_in_time_current suggest_total
    suggest_time_in_millis suggest_current search_idle_reactivate_count_total`),
  merge: zeros(`current current_docs current_size_in_bytes total total_time_in_millis total_docs
    total_size_in_bytes total_stopped_time_in_millis total_throttled_time_in_millis
    total_auto_throttle_in_bytes unreferenced_file_cleanups_performed`),
  refresh: zeros(
    "total total_time_in_millis external_total external_total_time_in_millis listeners",
  ),
  flush: zeros("total periodic total_time_in_millis"),
  warmer: zeros("current total total_time_in_millis"),
  query_cache: zeros(
    "memory_size_in_bytes total_count hit_count miss_count cache_size cache_count evictions",
  ),
  fielddata: zeros("memory_size_in_bytes evictions"),
  completion: { size_in_bytes: 0 },
  segments: {
    ...zeros(`count memory_in_bytes terms_memory_in_bytes stored_fields_memory_in_bytes
      term_vectors_memory_in_bytes norms_memory_in_bytes points_memory_in_bytes
      doc_values_memory_in_bytes index_writer_memory_in_bytes version_map_memory_in_bytes
      fixed_bit_set_memory_in_bytes`),
    max_unsafe_auto_id_timestamp: -1,
    remote_store: { upload: uploadOfSegments, download: downloadOfSegments },
    segment_replication: zeros("max_bytes_behind total_bytes_behind max_replication_lag"),
    file_sizes: {},
  },
  translog: {
    ...zeros(`operations size_in_bytes uncommitted_operations uncommitted_size_in_bytes
      earliest_last_modified_age`),
    remote_store: { upload: uploadOfTranslog },
  },
  request_cache: zeros("memory_size_in_bytes evictions hit_count miss_count"),
  recovery: zeros("current_as_source current_as_target throttle_time_in_millis"),
};

export const indexMetrics: readonly string[] = ["docs", "store", ...Object.keys(idleStatistics)];

const searchPhases = Object.fromEntries(
  ["took", "dfs_pre_query", "query", "fetch", "dfs_query", "expand", "can_match"].map((name) => [
    name,
    zeros("time_in_millis current total"),
  ]),
);

/** True if the request selects fields. Only then do `fielddata` and `completion` list fields. */
export function hasFields(query: Query): boolean {
  return ["fields", "fielddata_fields", "completion_fields"].some((name) => name in query);
}

interface IndexStatisticsOptions {
  /** False only in node statistics, if the cluster has no indices. */
  readonly hasCopies: boolean;
  readonly hasFields: boolean;
}

/** OpenSearch's `max_unsafe_auto_id_timestamp` if there are no copies. */
export const noTimestamp: ExactNumber = new ExactNumber("-9223372036854775808");

export class IndexStatistics {
  readonly #hasDocs: boolean;
  readonly #hasStore: boolean;
  readonly #idleIndex: readonly TextRun[];
  readonly #idleNode: readonly TextRun[];
  readonly #idleCopy: readonly TextRun[];

  constructor(metrics: readonly string[], options: IndexStatisticsOptions) {
    this.#hasDocs = metrics.includes("docs");
    this.#hasStore = metrics.includes("store");
    const selected = Object.entries(idleStatistics).filter(([metric]) => metrics.includes(metric));
    const members = selected.map(([metric, values]): Member => {
      const isByField = options.hasFields && ["fielddata", "completion"].includes(metric);
      const isWithoutCopies = !options.hasCopies && metric === "segments";
      const body = {
        ...values,
        ...(isByField ? { fields: {} } : {}),
        ...(isWithoutCopies ? { max_unsafe_auto_id_timestamp: noTimestamp } : {}),
      };
      return [metric === "merge" ? "merges" : metric, body];
    });
    this.#idleIndex = constantMembers(members);
    const withPhases = members.map(([name, values]): Member => {
      const isSearch = name === "search";
      return [name, isSearch ? { ...(values as object), request: searchPhases } : values];
    });
    this.#idleNode = constantMembers(withPhases);
    // Encoded as text, because callers can join the statistics of copies into a longer string.
    this.#idleCopy = constantMembers(withPhases, "text");
  }

  ofIndex(stats: CopyStats): readonly Step[] {
    return [...this.#reported(stats), ...this.#idleIndex];
  }

  /**
   * Returns the statistics of a node, which unlike those of an index include the phases of
   * searches.
   */
  ofNode(stats: CopyStats): readonly Step[] {
    return [...this.#reported(stats), ...this.#idleNode];
  }

  /** Returns the node ID and the statistics of each active copy of a shard. */
  ofShard(shard: ShardRecord, stats: CopyStats): readonly (readonly [string, LazyJson])[] {
    const targetOf = (copy: ShardCopy): string | null =>
      relocationPartnerOf(shard, copy)?.nodeId ?? null;
    return activeCopiesByNode(shard).map((copy) => [
      copy.nodeId,
      new LazyJson("{}", [
        ["routing", { ...routingOf(copy), relocating_node: targetOf(copy) }],
        ...this.#reported(stats),
        ...this.#idleCopy,
        ...commitMembers(shard, stats),
      ]),
    ]);
  }

  #reported({ docsCount, bytes }: CopyStats): readonly Member[] {
    return [
      ...(this.#hasDocs ? [["docs", { count: docsCount, deleted: 0 }] as const] : []),
      ...(this.#hasStore
        ? [["store", { size_in_bytes: bytes, reserved_in_bytes: 0 }] as const]
        : []),
    ];
  }
}

/** Sorted by node ID, as in OpenSearch. */
export function activeCopiesByNode({ copies }: ShardRecord): readonly ShardCopy[] {
  return sortedBy(copies.filter(isActive), ({ nodeId }) => nodeId);
}

export function routingOf({ state, role, nodeId }: ShardCopy): object {
  return { state, primary: role === "primary", node: nodeId };
}

const unknownCheckpoints = { local_checkpoint: "-1", max_seq_no: "-1" };

/** Masters do not know the sequence numbers and checkpoints of a copy, so they report -1. */
function commitMembers(
  { copies, primaryTerm, version }: ShardRecord,
  { docsCount }: CopyStats,
): readonly Member[] {
  const userData = { translog_uuid: "", history_uuid: "", ...unknownCheckpoints };
  const leases = copies.filter(isActive).map(({ nodeId }) => ({
    id: `peer_recovery/${nodeId}`,
    retaining_seq_no: 0,
    timestamp: 0,
    source: "peer recovery",
  }));
  return [
    [
      "commit",
      {
        id: "",
        generation: 0,
        user_data: { ...userData, max_unsafe_auto_id_timestamp: "-1" },
        num_docs: docsCount,
      },
    ],
    ["seq_no", { max_seq_no: -1, local_checkpoint: -1, global_checkpoint: -1 }],
    ["retention_leases", { primary_term: primaryTerm, version, leases }],
    ["shard_path", { state_path: "", data_path: "", is_custom_data_path: false }],
  ];
}
