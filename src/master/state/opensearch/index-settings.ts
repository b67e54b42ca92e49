/**
 * Index settings of OpenSearch 2.19, without the prefix `index.`. Each line has a name, the type of
 * the value with an optional range (such as `int:1..`, see setting-kinds.ts), and the default, if
 * there is one.
 */

/** Settings that can change at any time. */
export const dynamicIndexSettings = `
  allocation.max_retries int:0.. 5
  analyze.max_token_count int:1.. 10000
  auto_expand_replicas expansion false
  blocks.metadata bool false
  blocks.read bool false
  blocks.read_only bool false
  blocks.read_only_allow_delete bool false
  blocks.write bool false
  compound_format ratio 0.1
  default_pipeline text _none
  final_pipeline text _none
  flush_after_merge bytes:0.. 512mb
  gc_deletes time 60s
  hidden bool false
  highlight.max_analyzed_offset int:1.. 1000000
  indexing.slowlog.level word:warn|info|debug|trace TRACE
  indexing.slowlog.reformat bool true
  indexing.slowlog.source int 1000
  indexing.slowlog.threshold.index.debug time -1
  indexing.slowlog.threshold.index.info time -1
  indexing.slowlog.threshold.index.trace time -1
  indexing.slowlog.threshold.index.warn time -1
  mapper.dynamic bool true
  mapping.depth.limit long:1..2147483647 20
  mapping.field_name_length.limit long:1..2147483647 2147483647
  mapping.nested_fields.limit long:0.. 50
  mapping.nested_objects.limit long:0.. 10000
  mapping.total_fields.limit long:0.. 1000
  max_adjacency_matrix_filters int:2.. 100
  max_docvalue_fields_search int:0.. 100
  max_inner_result_window int:1.. 100
  max_ngram_diff int:0.. 1
  max_refresh_listeners int:0.. 1000
  max_regex_length int:1.. 1000
  max_rescore_window int:1.. 10000
  max_result_window int:1.. 10000
  max_script_fields int:0.. 32
  max_shingle_diff int:0.. 3
  max_slices_per_pit int:1.. 1024
  max_slices_per_scroll int:1.. 1024
  max_terms_count int:1.. 65536
  merge.log_byte_size_policy.max_merge_segment bytes 5368709120b
  merge.log_byte_size_policy.max_merge_segment_forced_merge bytes 9223372036854775807b
  merge.log_byte_size_policy.max_merged_docs int 2147483647
  merge.log_byte_size_policy.merge_factor int:2.. 10
  merge.log_byte_size_policy.min_merge bytes 2097152b
  merge.log_byte_size_policy.no_cfs_ratio ratio 0.1
  merge.policy.deletes_pct_allowed double:5..50 20.0
  merge.policy.expunge_deletes_allowed double:0.. 10.0
  merge.policy.floor_segment bytes 2097152b
  merge.policy.max_merge_at_once int:2.. 10
  merge.policy.max_merged_segment bytes 5368709120b
  merge.policy.reclaim_deletes_weight double:0.. 2.0
  merge.policy.segments_per_tier double:2.. 10.0
  merge.scheduler.auto_throttle bool true
  merge.scheduler.max_merge_count int:1.. 6
  merge.scheduler.max_thread_count int:1.. 1
  merge_on_flush.enabled bool true
  merge_on_flush.max_full_flush_merge_wait_time time:1ms.. 10s
  merge_on_flush.policy text default
  number_of_replicas int:0.. 1
  optimize_auto_generated_id bool true
  optimize_doc_id_lookup.fuzzy_set.enabled bool false
  optimize_doc_id_lookup.fuzzy_set.false_positive_probability double:0.01..0.5 0.2047
  priority int:0.. 1
  query.default_field list ["*"]
  query.derived_field.enabled bool true
  query.max_nested_depth int:1.. 2147483647
  refresh_interval time 1s
  remote_store.translog.buffer_interval time:0ms.. 650ms
  remote_store.translog.keep_extra_gen int:0.. 100
  requests.cache.enable bool true
  routing.allocation.enable word:none|new_primaries|primaries|all all
  routing.allocation.exclude.* text
  routing.allocation.include.* text
  routing.allocation.require.* text
  routing.allocation.total_shards_per_node int:-1.. -1
  routing.rebalance.enable word:none|primaries|replicas|all all
  search.concurrent.max_slice_count int:0.. 0
  search.concurrent_segment_search.enabled bool false
  search.concurrent_segment_search.mode exact:all|none|auto none
  search.default_pipeline text _none
  search.idle.after time:0m.. 30s
  search.slowlog.level word:warn|info|debug|trace TRACE
  search.slowlog.threshold.fetch.debug time -1
  search.slowlog.threshold.fetch.info time -1
  search.slowlog.threshold.fetch.trace time -1
  search.slowlog.threshold.fetch.warn time -1
  search.slowlog.threshold.query.debug time -1
  search.slowlog.threshold.query.info time -1
  search.slowlog.threshold.query.trace time -1
  search.slowlog.threshold.query.warn time -1
  soft_deletes.retention.operations long:0.. 0
  soft_deletes.retention_lease.period time:0ms.. 12h
  translog.durability word:async|request REQUEST
  translog.flush_threshold_size bytes:56b.. 512mb
  translog.generation_threshold_size bytes:56b.. 64mb
  translog.retention.age time -1
  translog.retention.size bytes -1
  translog.sync_interval time:100ms.. 5s
  unassigned.node_left.delayed_timeout time:0ms.. 1m
  unreferenced_file_cleanup.enabled bool true
  warmer.enabled bool true
  write.wait_for_active_shards copies 1
`;

/** Settings that can change only while the index is closed. */
export const staticIndexSettings = `
  analysis.* group
  check_pending_flush.enabled bool true
  codec exact:default|lz4|best_compression|zlib|zstd|zstd_no_dict|qat_deflate|qat_lz4 default
  codec.compression_level int:1..6 3
  data_path text
  fielddata.cache exact:node|none node
  force_memory_term_dictionary bool false
  load_fixed_bitset_filters_eagerly bool true
  mapping.coerce bool false
  mapping.ignore_malformed bool false
  merge.policy exact:tiered|log_byte_size|default default
  number_of_routing_shards int:1.. 1
  queries.cache.enabled bool true
  query.parse.allow_unmapped_fields bool true
  query_string.lenient bool false
  recovery.type text
  routing_partition_size int:1.. 1
  shard.check_on_startup exact:true|false|checksum false
  similarity.* group
  store.fs.fs_lock exact:native|simple native
  store.hybrid.mmap.extensions list ["nvd","dvd","tim","tip","dim","kdd","kdi","cfs","doc"]
  store.hybrid.nio.extensions list ["segments_N","write.lock","si","cfe","fnm","fdx","fdt","pos","pay","nvm","dvm","tvx","tvd","liv","dii","vem"]
  store.preload list []
  store.stats_refresh_interval time 10s
  store.type text
  use_compound_file bool true
`;

/** Settings that are fixed when an index is created. */
export const finalIndexSettings = `
  append_only.enabled bool false
  composite_index bool false
  composite_index.star_tree.default.max_leaf_docs int:1.. 10000
  composite_index.star_tree.field.default.date_intervals list ["minute","half-hour"]
  composite_index.star_tree.field.default.metrics list ["VALUE_COUNT","SUM"]
  composite_index.star_tree.field.max_base_metrics int:4..100 100
  composite_index.star_tree.field.max_date_intervals int:1..3 3
  composite_index.star_tree.field.max_dimensions int:2..10 10
  composite_index.star_tree.max_fields int:1..1 1
  format int 0
  number_of_shards int:1..1024 1
  replication.type exact:DOCUMENT|SEGMENT DOCUMENT
  soft_deletes.enabled bool true
  sort.field list []
  sort.missing list:_last|_first []
  sort.mode list:min|max []
  sort.order list:asc|desc []
`;

/** Settings that only the cluster can set. */
export const privateIndexSettings = `
  allocation.existing_shards_allocator text gateway_allocator
  context.created_version long:0.. 0
  context.current_version long:0.. 0
  remote_store.enabled bool false
  remote_store.segment.repository text
  remote_store.translog.repository text
  search.throttled bool false
  searchable_snapshot.index.id text
  searchable_snapshot.repository text
  searchable_snapshot.shard_path_type word:fixed|hashed_prefix|hashed_infix FIXED
  searchable_snapshot.snapshot_id.name text
  searchable_snapshot.snapshot_id.uuid text
  verified_before_close bool false
  version.created int 0
`;
