// Original file: proto/data.proto

import type { ShardStats as _quidditch_data_ShardStats, ShardStats__Output as _quidditch_data_ShardStats__Output } from '../../quidditch/data/ShardStats.js';
import type { ConnectionProblem as _quidditch_data_ConnectionProblem, ConnectionProblem__Output as _quidditch_data_ConnectionProblem__Output } from '../../quidditch/data/ConnectionProblem.js';
import type { LoadReport as _quidditch_data_LoadReport, LoadReport__Output as _quidditch_data_LoadReport__Output } from '../../quidditch/data/LoadReport.js';
import type { Long } from '@grpc/proto-loader';

export interface DataNodeStats {
  'node_id'?: (string);
  'total_shards'?: (number);
  'total_docs'?: (number | string | Long);
  'total_size_bytes'?: (number | string | Long);
  'cpu_usage_percent'?: (number | string);
  'memory_usage_percent'?: (number | string);
  'disk_usage_percent'?: (number | string);
  'uptime_seconds'?: (number | string | Long);
  'shards'?: (_quidditch_data_ShardStats)[];
  'cluster_uuid'?: (string);
  'epoch'?: (number | string | Long);
  'disk_total_bytes'?: (number | string | Long);
  'disk_used_bytes'?: (number | string | Long);
  'search_queries_per_sec'?: (number | string);
  'indexing_rate_per_sec'?: (number | string);
  'process_uuid'?: (string);
  'connection_problems'?: (_quidditch_data_ConnectionProblem)[];
  'load'?: (_quidditch_data_LoadReport | null);
  'coordination_call_age_ms'?: (number | string | Long);
  'copies_with_points'?: (string)[];
  '_cluster_uuid'?: "cluster_uuid";
  '_epoch'?: "epoch";
  '_disk_total_bytes'?: "disk_total_bytes";
  '_disk_used_bytes'?: "disk_used_bytes";
  '_search_queries_per_sec'?: "search_queries_per_sec";
  '_indexing_rate_per_sec'?: "indexing_rate_per_sec";
  '_process_uuid'?: "process_uuid";
  '_load'?: "load";
  '_coordination_call_age_ms'?: "coordination_call_age_ms";
}

export interface DataNodeStats__Output {
  'node_id': (string);
  'total_shards': (number);
  'total_docs': (number);
  'total_size_bytes': (number);
  'cpu_usage_percent': (number);
  'memory_usage_percent': (number);
  'disk_usage_percent': (number);
  'uptime_seconds': (number);
  'shards': (_quidditch_data_ShardStats__Output)[];
  'cluster_uuid'?: (string);
  'epoch'?: (number);
  'disk_total_bytes'?: (number);
  'disk_used_bytes'?: (number);
  'search_queries_per_sec'?: (number);
  'indexing_rate_per_sec'?: (number);
  'process_uuid'?: (string);
  'connection_problems': (_quidditch_data_ConnectionProblem__Output)[];
  'load'?: (_quidditch_data_LoadReport__Output | null);
  'coordination_call_age_ms'?: (number);
  'copies_with_points': (string)[];
  '_cluster_uuid'?: "cluster_uuid";
  '_epoch'?: "epoch";
  '_disk_total_bytes'?: "disk_total_bytes";
  '_disk_used_bytes'?: "disk_used_bytes";
  '_search_queries_per_sec'?: "search_queries_per_sec";
  '_indexing_rate_per_sec'?: "indexing_rate_per_sec";
  '_process_uuid'?: "process_uuid";
  '_load'?: "load";
  '_coordination_call_age_ms'?: "coordination_call_age_ms";
}
