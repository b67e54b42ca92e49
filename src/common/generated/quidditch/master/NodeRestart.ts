// Original file: proto/allocation.proto

import type { ShardAtRisk as _quidditch_master_ShardAtRisk, ShardAtRisk__Output as _quidditch_master_ShardAtRisk__Output } from '../../quidditch/master/ShardAtRisk.js';
import type { Long } from '@grpc/proto-loader';

export interface NodeRestart {
  'node_id'?: (string);
  'is_safe'?: (boolean);
  'why'?: (string);
  'shards_at_risk'?: (_quidditch_master_ShardAtRisk)[];
  'shards_at_risk_count'?: (number | string | Long);
  'has_replicated_risk'?: (boolean);
  'opening_node_id'?: (string);
  'wait_ms'?: (number | string | Long);
  '_has_replicated_risk'?: "has_replicated_risk";
  '_wait_ms'?: "wait_ms";
}

export interface NodeRestart__Output {
  'node_id': (string);
  'is_safe': (boolean);
  'why': (string);
  'shards_at_risk': (_quidditch_master_ShardAtRisk__Output)[];
  'shards_at_risk_count': (number);
  'has_replicated_risk'?: (boolean);
  'opening_node_id': (string);
  'wait_ms'?: (number);
  '_has_replicated_risk'?: "has_replicated_risk";
  '_wait_ms'?: "wait_ms";
}
