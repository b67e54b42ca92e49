// Original file: proto/allocation.proto

import type { NodeStatus as _quidditch_master_NodeStatus, NodeStatus__Output as _quidditch_master_NodeStatus__Output } from '../../quidditch/master/NodeStatus.js';
import type { NodeIntent as _quidditch_master_NodeIntent, NodeIntent__Output as _quidditch_master_NodeIntent__Output } from '../../quidditch/master/NodeIntent.js';
import type { Long } from '@grpc/proto-loader';

export interface DataNode {
  'node_id'?: (string);
  'address'?: (string);
  'status'?: (_quidditch_master_NodeStatus);
  'status_reason'?: (string);
  'joined_at_ms'?: (number | string | Long);
  'last_seen_ms'?: (number | string | Long);
  'version'?: (string);
  'tier'?: (string);
  'labels'?: ({[key: string]: string});
  'capabilities'?: (string)[];
  'disk_total_bytes'?: (number | string | Long);
  'disk_used_bytes'?: (number | string | Long);
  'cpu_percent'?: (number | string);
  'search_per_sec'?: (number | string);
  'indexing_per_sec'?: (number | string);
  'primaries_count'?: (number | string | Long);
  'replicas_count'?: (number | string | Long);
  'incoming_count'?: (number | string | Long);
  'outgoing_count'?: (number | string | Long);
  'intents'?: (_quidditch_master_NodeIntent)[];
  'is_reachable'?: (boolean);
  'is_ready'?: (boolean);
  'silent_ms'?: (number | string | Long);
  'suspect_after_ms'?: (number | string | Long);
  'lost_after_ms'?: (number | string | Long);
  'process_id'?: (string);
  '_process_id'?: "process_id";
  '_last_seen_ms'?: "last_seen_ms";
  '_disk_total_bytes'?: "disk_total_bytes";
  '_disk_used_bytes'?: "disk_used_bytes";
  '_cpu_percent'?: "cpu_percent";
  '_search_per_sec'?: "search_per_sec";
  '_indexing_per_sec'?: "indexing_per_sec";
  '_silent_ms'?: "silent_ms";
  '_suspect_after_ms'?: "suspect_after_ms";
  '_lost_after_ms'?: "lost_after_ms";
}

export interface DataNode__Output {
  'node_id': (string);
  'address': (string);
  'status': (_quidditch_master_NodeStatus__Output);
  'status_reason': (string);
  'joined_at_ms': (number);
  'last_seen_ms'?: (number);
  'version': (string);
  'tier': (string);
  'labels': ({[key: string]: string});
  'capabilities': (string)[];
  'disk_total_bytes'?: (number);
  'disk_used_bytes'?: (number);
  'cpu_percent'?: (number);
  'search_per_sec'?: (number);
  'indexing_per_sec'?: (number);
  'primaries_count': (number);
  'replicas_count': (number);
  'incoming_count': (number);
  'outgoing_count': (number);
  'intents': (_quidditch_master_NodeIntent__Output)[];
  'is_reachable': (boolean);
  'is_ready': (boolean);
  'silent_ms'?: (number);
  'suspect_after_ms'?: (number);
  'lost_after_ms'?: (number);
  'process_id'?: (string);
  '_process_id'?: "process_id";
  '_last_seen_ms'?: "last_seen_ms";
  '_disk_total_bytes'?: "disk_total_bytes";
  '_disk_used_bytes'?: "disk_used_bytes";
  '_cpu_percent'?: "cpu_percent";
  '_search_per_sec'?: "search_per_sec";
  '_indexing_per_sec'?: "indexing_per_sec";
  '_silent_ms'?: "silent_ms";
  '_suspect_after_ms'?: "suspect_after_ms";
  '_lost_after_ms'?: "lost_after_ms";
}
