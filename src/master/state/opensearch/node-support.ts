/**
 * The effect on quidditch-node, in disk format 2, of each field type, mapping parameter and index
 * setting that the masters accept. The lists in docs/fields.md are generated from this table.
 */
import { words } from "../mappings/field-types.js";

/**
 * - `obeyed`: by the node or by the masters.
 * - `obeyedIfNew`: only in an index that was created in format 2. Others get a warning.
 * - `neutral`: changes no result of a request that succeeds in OpenSearch.
 * - `rejected`: the node rejects the requests whose results it would change.
 * - `ignored`: can change results in OpenSearch, so the request that sets it gets a warning.
 */
export type Support = "obeyed" | "obeyedIfNew" | "neutral" | "rejected" | "ignored";

export type SupportSubject = "type" | "parameter" | "setting";

/** Settings lack the prefix `index.`. A final `*` stands for the rest of a name. */
export const nodeSupport: Readonly<Record<SupportSubject, Partial<Record<Support, string>>>> = {
  type: {
    obeyed: `alias boolean byte constant_keyword date date_nanos double flat_object float half_float
      integer ip keyword long match_only_text object scaled_float search_as_you_type short text
      unsigned_long wildcard`,
    rejected: `annotated_text binary completion date_range derived double_range float_range
      geo_point geo_shape hll icu_collation_keyword integer_range ip_range join knn_vector
      long_range murmur3 nested percolator rank_feature rank_features semantic
      semantic_version sparse_vector star_tree token_count version xy_point xy_shape`,
  },
  parameter: {
    obeyed: `analyzer coerce copy_to date_detection dynamic dynamic_date_formats dynamic_templates
      enabled fielddata fields format ignore_above ignore_malformed normalizer null_value
      numeric_detection path position_increment_gap scaling_factor search_analyzer
      search_quote_analyzer store value`,
    obeyedIfNew: "boost index_options norms similarity split_queries_on_whitespace",
    neutral: `_field_names _meta doc_values eager_global_ordinals index_phrases index_prefixes meta
      term_vector`,
    rejected: `_routing _source contexts fielddata_frequency_filter ignore_z_value index
      locale max_input_length preserve_position_increments preserve_separators`,
    ignored: "_data_stream_timestamp _size derived include_in_parent include_in_root print_format",
  },
  setting: {
    obeyed: `analysis.* blocks.delete blocks.read blocks.read_only blocks.read_only_allow_delete
      blocks.write hidden mapping.coerce mapping.depth.limit mapping.field_name_length.limit
      mapping.ignore_malformed mapping.nested_fields.limit mapping.total_fields.limit
      max_regex_length max_result_window number_of_shards query.default_field
      query_string.lenient analyze.max_token_count highlight.max_analyzed_offset
      max_docvalue_fields_search`,
    neutral: `allocation.* auto_expand_replicas check_pending_flush.enabled
      codec codec.compression_level composite_index composite_index.* compound_format compression.*
      data_path fielddata.cache flush_after_merge force_memory_term_dictionary format
      indexing.slowlog.* load_fixed_bitset_filters_eagerly
      mapper.dynamic mapping.nested_objects.limit max_adjacency_matrix_filters
      max_inner_result_window max_ngram_diff max_refresh_listeners
      max_rescore_window max_script_fields max_shingle_diff max_slices_per_pit
      max_slices_per_scroll max_terms_count merge.* merge_on_flush.* number_of_replicas
      number_of_routing_shards optimize_auto_generated_id optimize_doc_id_lookup.* priority
      plugins.index_state_management.rollover_alias plugins.index_state_management.rollover_skip
      queries.cache.enabled query.derived_field.enabled query.max_nested_depth recovery.type
      refresh_interval remote_store.translog.* replication.type requests.cache.enable routing.*
      routing_partition_size search.concurrent.* search.concurrent_segment_search.*
      search.idle.after search.slowlog.* shard.check_on_startup soft_deletes.* store.* tiering.*
      translog.* unassigned.* unreferenced_file_cleanup.enabled use_compound_file warmer.enabled`,
    rejected: "default_pipeline final_pipeline search.default_pipeline",
    ignored: `append_only.enabled blocks.metadata gc_deletes query.parse.allow_unmapped_fields
      similarity.* sort.* write.wait_for_active_shards`,
  },
};

const byName: ReadonlyMap<string, Support> = new Map(
  Object.entries(nodeSupport).flatMap(([subject, row]) =>
    Object.entries(row).flatMap(([support, names]) =>
      words(names).map((name) => [`${subject} ${name}`, support as Support] as const),
    ),
  ),
);

export function supportOf(subject: SupportSubject, name: string): Support | undefined {
  const key = `${subject} ${subject === "setting" ? name.replace(/^index\./, "") : name}`;
  let support = byName.get(key);
  for (
    let dot = key.indexOf(".");
    support === undefined && dot >= 0;
    dot = key.indexOf(".", dot + 1)
  ) {
    support = byName.get(`${key.slice(0, dot)}.*`);
  }
  return support;
}

export function ignoredSettingWarning(key: string): string {
  return `[${key}] has no effect here, so results can differ from those of OpenSearch`;
}
