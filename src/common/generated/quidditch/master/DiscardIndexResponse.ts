// Original file: proto/allocation.proto

import type { DiscardedShard as _quidditch_master_DiscardedShard, DiscardedShard__Output as _quidditch_master_DiscardedShard__Output } from '../../quidditch/master/DiscardedShard.js';
import type { Long } from '@grpc/proto-loader';

export interface DiscardIndexResponse {
  'index_uuid'?: (string);
  'cluster_version'?: (number | string | Long);
  'shards'?: (_quidditch_master_DiscardedShard)[];
}

export interface DiscardIndexResponse__Output {
  'index_uuid': (string);
  'cluster_version': (number);
  'shards': (_quidditch_master_DiscardedShard__Output)[];
}
