// Original file: proto/allocation.proto

import type { NodeRestart as _quidditch_master_NodeRestart, NodeRestart__Output as _quidditch_master_NodeRestart__Output } from '../../quidditch/master/NodeRestart.js';
import type { ShardAtRisk as _quidditch_master_ShardAtRisk, ShardAtRisk__Output as _quidditch_master_ShardAtRisk__Output } from '../../quidditch/master/ShardAtRisk.js';
import type { Long } from '@grpc/proto-loader';

export interface SafeToRestartResponse {
  'together'?: (string)[];
  'is_largest'?: (boolean);
  'nodes'?: (_quidditch_master_NodeRestart)[];
  'already_down'?: (_quidditch_master_ShardAtRisk)[];
  'already_down_count'?: (number | string | Long);
  'cluster_version'?: (number | string | Long);
  'opening_node_id'?: (string);
}

export interface SafeToRestartResponse__Output {
  'together': (string)[];
  'is_largest': (boolean);
  'nodes': (_quidditch_master_NodeRestart__Output)[];
  'already_down': (_quidditch_master_ShardAtRisk__Output)[];
  'already_down_count': (number);
  'cluster_version': (number);
  'opening_node_id': (string);
}
