// Original file: proto/snapshots.proto

import type { SnapshotShardInfo as _quidditch_master_SnapshotShardInfo, SnapshotShardInfo__Output as _quidditch_master_SnapshotShardInfo__Output } from '../../quidditch/master/SnapshotShardInfo.js';
import type { Long } from '@grpc/proto-loader';

export interface SnapshotInfo {
  'repository'?: (string);
  'name'?: (string);
  'uuid'?: (string);
  'cluster_uuid'?: (string);
  'is_foreign'?: (boolean);
  'state'?: (string);
  'reason'?: (string);
  'indices'?: (string)[];
  'include_global_state'?: (boolean);
  'metadata_json'?: (string);
  'policy'?: (string);
  'started_at_ms'?: (number | string | Long);
  'ended_at_ms'?: (number | string | Long);
  'total_shards'?: (number);
  'successful_shards'?: (number);
  'failed_shards'?: (number);
  'documents'?: (number | string | Long);
  'total_bytes'?: (number | string | Long);
  'added_bytes'?: (number | string | Long);
  'failures'?: (_quidditch_master_SnapshotShardInfo)[];
  'shards'?: (_quidditch_master_SnapshotShardInfo)[];
  'is_archive'?: (boolean);
  'absent_indices'?: ({[key: string]: string});
  '_is_archive'?: "is_archive";
}

export interface SnapshotInfo__Output {
  'repository': (string);
  'name': (string);
  'uuid': (string);
  'cluster_uuid': (string);
  'is_foreign': (boolean);
  'state': (string);
  'reason': (string);
  'indices': (string)[];
  'include_global_state': (boolean);
  'metadata_json': (string);
  'policy': (string);
  'started_at_ms': (number);
  'ended_at_ms': (number);
  'total_shards': (number);
  'successful_shards': (number);
  'failed_shards': (number);
  'documents': (number);
  'total_bytes': (number);
  'added_bytes': (number);
  'failures': (_quidditch_master_SnapshotShardInfo__Output)[];
  'shards': (_quidditch_master_SnapshotShardInfo__Output)[];
  'is_archive'?: (boolean);
  'absent_indices': ({[key: string]: string});
  '_is_archive'?: "is_archive";
}
