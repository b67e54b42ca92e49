/**
 * All paths of OpenSearch 2.19 with their methods. Masters serve only some of them, and use this
 * list to reject the others with a suitable error.
 */

/** In a path, `:` stands for any one segment, such as the name of an index. */
const pathsByMethods: readonly (readonly [methods: string, paths: string])[] = [
  [
    "GET",
    `/:/_mapping/field/: /:/_recovery /:/_segments /:/_setting/: /:/_settings/: /:/_shard_stores
    /:/_stats /:/_stats/: /_cat /_cat/aliases /_cat/aliases/: /_cat/allocation
    /_cat/allocation/: /_cat/cluster_manager /_cat/count /_cat/count/: /_cat/fielddata
    /_cat/fielddata/: /_cat/health /_cat/indices /_cat/indices/: /_cat/master /_cat/nodeattrs
    /_cat/nodes /_cat/pending_tasks /_cat/pit_segments /_cat/pit_segments/_all /_cat/plugins
    /_cat/recovery /_cat/recovery/: /_cat/repositories /_cat/segment_replication
    /_cat/segment_replication/: /_cat/segments /_cat/segments/: /_cat/shards /_cat/shards/:
    /_cat/snapshots /_cat/snapshots/: /_cat/tasks /_cat/templates /_cat/templates/:
    /_cat/thread_pool /_cat/thread_pool/: /_cluster/decommission/awareness/:/_status
    /_cluster/health /_cluster/health/: /_cluster/nodes/:/hot_threads
    /_cluster/nodes/:/hotthreads /_cluster/nodes/hot_threads /_cluster/nodes/hotthreads
    /_cluster/pending_tasks /_cluster/state /_cluster/state/: /_cluster/state/:/:
    /_cluster/stats /_cluster/stats/:/:/nodes/: /_cluster/stats/:/nodes/:
    /_cluster/stats/nodes/: /_component_template /_dangling /_data_stream /_data_stream/:/_stats
    /_data_stream/_stats /_index_template /_ingest/pipeline /_list /_list/indices
    /_list/indices/: /_list/shards /_list/shards/: /_mapping /_mapping/field/: /_mappings
    /_nodes /_nodes/: /_nodes/:/: /_nodes/:/hot_threads /_nodes/:/hotthreads /_nodes/:/info/:
    /_nodes/:/stats /_nodes/:/stats/: /_nodes/:/stats/:/: /_nodes/:/usage /_nodes/:/usage/:
    /_nodes/hot_threads /_nodes/hotthreads /_nodes/stats /_nodes/stats/: /_nodes/stats/:/:
    /_nodes/usage /_nodes/usage/: /_recovery /_remote/info /_remotestore/stats/:
    /_remotestore/stats/:/: /_resolve/index/: /_script_context /_script_language
    /_search/pipeline /_segments /_settings/: /_shard_stores /_snapshot /_snapshot/:/:/:/_status
    /_snapshot/:/:/_status /_snapshot/:/_status /_snapshot/_status /_stats /_stats/: /_tasks
    /_tasks/: /_template /_wlm/:/stats /_wlm/:/stats/: /_wlm/stats /_wlm/stats/:`,
  ],
  [
    "GET POST",
    `/:/_analyze /:/_count /:/_explain/: /:/_field_caps /:/_flush /:/_flush/synced /:/_mget
    /:/_msearch /:/_mtermvectors /:/_refresh /:/_search /:/_search_shards /:/_termvectors
    /:/_termvectors/: /:/_upgrade /:/_validate/query /_aliases /_analyze
    /_cluster/allocation/explain /_count /_field_caps /_flush /_flush/synced
    /_ingest/pipeline/:/_simulate /_ingest/pipeline/_simulate /_mget /_msearch /_mtermvectors
    /_refresh /_search /_search_shards /_upgrade /_validate/query`,
  ],
  [
    "POST",
    `/:/_cache/clear /:/_close /:/_doc /:/_forcemerge /:/_open /:/_rollover /:/_rollover/:
    /:/_search/point_in_time /:/_update/: /_cache/clear /_close /_cluster/reroute
    /_cluster/voting_config_exclusions/: /_forcemerge /_index_template/_simulate
    /_index_template/_simulate/: /_index_template/_simulate_index/:
    /_nodes/:/reload_secure_settings /_nodes/reload_secure_settings /_open
    /_remotestore/_restore /_snapshot/:/:/_restore /_snapshot/:/_cleanup /_snapshot/:/_verify
    /_tasks/:/_cancel /_tasks/_cancel`,
  ],
  [
    "POST PUT",
    `/:/_bulk /:/_bulk/stream /:/_clone/: /:/_create/: /:/_shrink/: /:/_split/: /_aliases/:
    /_bulk /_bulk/stream /_scripts/:/:`,
  ],
  [
    "DELETE GET HEAD POST PUT",
    "/:/_alias/: /:/_doc/: /_component_template/: /_index_template/: /_template/:",
  ],
  [
    "DELETE GET PUT",
    `/_cluster/routing/awareness/:/weights /_data_stream/: /_ingest/pipeline/:
    /_search/pipeline/:`,
  ],
  ["GET PUT", "/:/_settings /_alias /_cluster/settings /_settings"],
  ["PUT", "/:/_aliases /:/_block/: /_cluster/decommission/awareness/:/: /_snapshot/:/:/_clone/:"],
  [
    "DELETE",
    "/_cluster/decommission/awareness /_cluster/routing/awareness/weights /_search/point_in_time",
  ],
  ["DELETE GET POST PUT", "/_scripts/: /_snapshot/: /_snapshot/:/:"],
  ["DELETE GET POST", "/_search/scroll /_search/scroll/:"],
  ["DELETE POST", "/_cluster/voting_config_exclusions /_dangling/:"],
  ["GET POST PUT", "/:/_mapping /:/_mappings"],
  ["DELETE GET", "/_search/point_in_time/_all"],
  ["DELETE GET HEAD", "/"],
  ["DELETE GET HEAD PUT", "/:"],
  ["DELETE POST PUT", "/:/_aliases/:"],
  ["GET HEAD", "/:/_source/:"],
  ["GET HEAD POST PUT", "/_alias/:"],
  ["GET HEAD PUT", "/:/_alias"],
];

export const openSearchPaths: ReadonlyMap<string, ReadonlySet<string>> = new Map(
  pathsByMethods.flatMap(([methods, paths]) => {
    const known = new Set(methods.split(" "));
    return paths.split(/\s+/).map((path) => [path, known] as const);
  }),
);

/** Converts a route such as `/:index/_settings` to its key in {@link openSearchPaths}. */
export function pathPattern(url: string): string {
  return url.replace(/:\w+/g, ":");
}
