// Original file: proto/allocation.proto

import type { AdoptedShard as _quidditch_master_AdoptedShard, AdoptedShard__Output as _quidditch_master_AdoptedShard__Output } from '../../quidditch/master/AdoptedShard.js';
import type { Long } from '@grpc/proto-loader';

export interface AdoptIndexResponse {
  'index_uuid'?: (string);
  'cluster_version'?: (number | string | Long);
  'shards'?: (_quidditch_master_AdoptedShard)[];
  'warnings'?: (string)[];
  'index_name'?: (string);
}

export interface AdoptIndexResponse__Output {
  'index_uuid': (string);
  'cluster_version': (number);
  'shards': (_quidditch_master_AdoptedShard__Output)[];
  'warnings': (string)[];
  'index_name': (string);
}
