// Original file: proto/allocation.proto

import type { ShardName as _quidditch_master_ShardName, ShardName__Output as _quidditch_master_ShardName__Output } from '../../quidditch/master/ShardName.js';

export interface RetryFailedRequest {
  'shards'?: (_quidditch_master_ShardName)[];
}

export interface RetryFailedRequest__Output {
  'shards': (_quidditch_master_ShardName__Output)[];
}
