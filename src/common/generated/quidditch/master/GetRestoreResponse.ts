// Original file: proto/snapshots.proto

import type { SnapshotShardInfo as _quidditch_master_SnapshotShardInfo, SnapshotShardInfo__Output as _quidditch_master_SnapshotShardInfo__Output } from '../../quidditch/master/SnapshotShardInfo.js';

export interface GetRestoreResponse {
  'is_finished'?: (boolean);
  'total_shards'?: (number);
  'successful_shards'?: (number);
  'failed_shards'?: (number);
  'percent'?: (number);
  'failures'?: (_quidditch_master_SnapshotShardInfo)[];
}

export interface GetRestoreResponse__Output {
  'is_finished': (boolean);
  'total_shards': (number);
  'successful_shards': (number);
  'failed_shards': (number);
  'percent': (number);
  'failures': (_quidditch_master_SnapshotShardInfo__Output)[];
}
