/**
 * Columns of `_cat` tables for statistics that data nodes do not report to masters. The columns
 * exist because clients request them by name. Each shows the value that OpenSearch has if there was
 * no activity.
 */
import { Quantity, right, type Cell, type Column } from "./cat-table.js";

/** Each column has the form `name alias alias: description`. */
const columnsByTopic = {
  completion: ["completion.size cs completionSize: memory for completions"],
  fielddata: [
    "fielddata.memory_size fm fielddataMemory: memory for field data",
    "fielddata.evictions fe fielddataEvictions: evictions from the field data cache",
  ],
  query_cache: [
    "query_cache.memory_size qcm queryCacheMemory: memory of the query cache",
    "query_cache.evictions qce queryCacheEvictions: evictions from the query cache",
  ],
  query_cache_use: [
    "query_cache.hit_count qchc queryCacheHitCount: hits of the query cache",
    "query_cache.miss_count qcmc queryCacheMissCount: misses of the query cache",
  ],
  request_cache: [
    "request_cache.memory_size rcm requestCacheMemory: memory of the request cache",
    "request_cache.evictions rce requestCacheEvictions: evictions from the request cache",
    "request_cache.hit_count rchc requestCacheHitCount: hits of the request cache",
    "request_cache.miss_count rcmc requestCacheMissCount: misses of the request cache",
  ],
  flush: [
    "flush.total ft flushTotal: flushes",
    "flush.total_time ftt flushTotalTime: time for flushes",
  ],
  get: [
    "get.current gc getCurrent: running reads by ID",
    "get.time gti getTime: time for reads by ID",
    "get.total gto getTotal: reads by ID",
    "get.exists_time geti getExistsTime: time for reads that found a document",
    "get.exists_total geto getExistsTotal: reads that found a document",
    "get.missing_time gmti getMissingTime: time for reads that found nothing",
    "get.missing_total gmto getMissingTotal: reads that found nothing",
  ],
  indexing: [
    "indexing.delete_current idc indexingDeleteCurrent: running deletions",
    "indexing.delete_time idti indexingDeleteTime: time for deletions",
    "indexing.delete_total idto indexingDeleteTotal: deletions",
    "indexing.index_current iic indexingIndexCurrent: running writes",
    "indexing.index_time iiti indexingIndexTime: time for writes",
    "indexing.index_total iito indexingIndexTotal: writes",
    "indexing.index_failed iif indexingIndexFailed: failed writes",
  ],
  merges: [
    "merges.current mc mergesCurrent: running merges",
    "merges.current_docs mcd mergesCurrentDocs: documents in running merges",
    "merges.current_size mcs mergesCurrentSize: size of running merges",
    "merges.total mt mergesTotal: completed merges",
    "merges.total_docs mtd mergesTotalDocs: merged documents",
    "merges.total_size mts mergesTotalSize: size of merged segments",
    "merges.total_time mtt mergesTotalTime: time for merges",
  ],
  refresh: [
    "refresh.total rto refreshTotal: refreshes",
    "refresh.time rti refreshTime: time for refreshes",
    "refresh.external_total rto refreshTotal: refreshes that searches can see",
    "refresh.external_time rti refreshTime: time for refreshes that searches can see",
    "refresh.listeners rli refreshListeners: requests that wait for a refresh",
  ],
  script: [
    "script.compilations scrcc scriptCompilations: compiled scripts",
    "script.cache_evictions scrce scriptCacheEvictions: evictions from the script cache",
    "script.compilation_limit_triggered scrclt scriptCacheCompilationLimitTriggered: rejected compilations",
  ],
  search: [
    "search.fetch_current sfc searchFetchCurrent: running fetch phases",
    "search.fetch_time sfti searchFetchTime: time for fetch phases",
    "search.fetch_total sfto searchFetchTotal: fetch phases",
    "search.open_contexts so searchOpenContexts: open search contexts",
    "search.query_current sqc searchQueryCurrent: running query phases",
    "search.query_time sqti searchQueryTime: time for query phases",
    "search.query_total sqto searchQueryTotal: query phases",
    "search.concurrent_query_current scqc searchConcurrentQueryCurrent: running parallel queries",
    "search.concurrent_query_time scqti searchConcurrentQueryTime: time for parallel queries",
    "search.concurrent_query_total scqto searchConcurrentQueryTotal: parallel queries",
    "search.concurrent_avg_slice_count casc searchConcurrentAvgSliceCount: mean slices per query",
    "search.scroll_current scc searchScrollCurrent: open scrolls",
    "search.scroll_time scti searchScrollTime: total time of scrolls",
    "search.scroll_total scto searchScrollTotal: completed scrolls",
  ],
  point_in_time: [
    "search.point_in_time_current scc searchPointInTimeCurrent: open points in time",
    "search.point_in_time_time scti searchPointInTimeTime: total time of points in time",
    "search.point_in_time_total scto searchPointInTimeTotal: completed points in time",
  ],
  // In `_cat/shards`, OpenSearch uses different aliases for these columns.
  point_in_time_of_shard: [
    "search.point_in_time_current spc searchPointInTimeCurrent: open points in time",
    "search.point_in_time_time spti searchPointInTimeTime: total time of points in time",
    "search.point_in_time_total spto searchPointInTimeTotal: completed points in time",
    "search.search_idle_reactivate_count_total ssirct searchSearchIdleReactivateCountTotal: idle-shard reactivations",
  ],
  segments: [
    "segments.count sc segmentsCount: segments",
    "segments.memory sm segmentsMemory: memory for segments",
    "segments.index_writer_memory siwm segmentsIndexWriterMemory: memory of the index writer",
    "segments.version_map_memory svmm segmentsVersionMapMemory: memory of the version map",
    "segments.fixed_bitset_memory sfbm fixedBitsetMemory: memory for sets of nested documents",
  ],
  warmer: [
    "warmer.current wc warmerCurrent: running warmers",
    "warmer.total wto warmerTotal: completed warmers",
    "warmer.total_time wtt warmerTotalTime: time for warmers",
  ],
  suggest: [
    "suggest.current suc suggestCurrent: running suggestions",
    "suggest.time suti suggestTime: time for suggestions",
    "suggest.total suto suggestTotal: suggestions",
  ],
  memory: ["memory.total tm memoryTotal: total memory"],
} as const;

/**
 * Returns the columns of these topics, whose cells show zero in rows for which `isActive` returns
 * true, and are empty in other rows.
 */
export function statisticColumns<T>(
  topics: readonly (keyof typeof columnsByTopic)[],
  isActive: (row: T) => boolean,
): readonly Column<T>[] {
  return topics.flatMap((topic) =>
    columnsByTopic[topic].map((text) => {
      const zero = zeroCellOf(text.slice(0, text.indexOf(" ")));
      return right<T>(text, (row) => (isActive(row) ? zero : null));
    }),
  );
}

function zeroCellOf(name: string): Cell {
  if (name.endsWith("time")) return new Quantity("ms", 0);
  if (/(size|memory)$|^memory/.test(name)) return new Quantity("bytes", 0);
  return name.endsWith("slice_count") ? "0.0" : 0;
}
