// Original file: proto/allocation.proto

import type { ClusterStatus as _quidditch_master_ClusterStatus, ClusterStatus__Output as _quidditch_master_ClusterStatus__Output } from '../../quidditch/master/ClusterStatus.js';
import type { Long } from '@grpc/proto-loader';

export interface IndexSummary {
  'index_name'?: (string);
  'index_uuid'?: (string);
  'health'?: (_quidditch_master_ClusterStatus);
  'is_open'?: (boolean);
  'number_of_shards'?: (number);
  'number_of_replicas'?: (number);
  'active_copies_count'?: (number | string | Long);
  'copies_count'?: (number | string | Long);
  'created_at_ms'?: (number | string | Long);
}

export interface IndexSummary__Output {
  'index_name': (string);
  'index_uuid': (string);
  'health': (_quidditch_master_ClusterStatus__Output);
  'is_open': (boolean);
  'number_of_shards': (number);
  'number_of_replicas': (number);
  'active_copies_count': (number);
  'copies_count': (number);
  'created_at_ms': (number);
}
