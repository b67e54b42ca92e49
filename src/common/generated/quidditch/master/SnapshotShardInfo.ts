// Original file: proto/snapshots.proto

import type { Long } from '@grpc/proto-loader';

export interface SnapshotShardInfo {
  'index_name'?: (string);
  'index_uuid'?: (string);
  'shard_id'?: (number);
  'stage'?: (string);
  'node_id'?: (string);
  'reason'?: (string);
  'documents'?: (number | string | Long);
  'total_bytes'?: (number | string | Long);
  'added_bytes'?: (number | string | Long);
  'total_objects'?: (number | string | Long);
  'added_objects'?: (number | string | Long);
  '_total_objects'?: "total_objects";
  '_added_objects'?: "added_objects";
}

export interface SnapshotShardInfo__Output {
  'index_name': (string);
  'index_uuid': (string);
  'shard_id': (number);
  'stage': (string);
  'node_id': (string);
  'reason': (string);
  'documents': (number);
  'total_bytes': (number);
  'added_bytes': (number);
  'total_objects'?: (number);
  'added_objects'?: (number);
  '_total_objects'?: "total_objects";
  '_added_objects'?: "added_objects";
}
