// Original file: proto/data.proto

import type { ShardSnapshot as _quidditch_data_ShardSnapshot, ShardSnapshot__Output as _quidditch_data_ShardSnapshot__Output } from '../../quidditch/data/ShardSnapshot.js';
import type { Long } from '@grpc/proto-loader';

export interface ChainReport {
  'repository'?: (string);
  'index_uuid'?: (string);
  'shard_id'?: (number);
  'chain'?: (string);
  'snapshot_id'?: (string);
  'is_primary'?: (boolean);
  'problem'?: (string);
  'has_gap'?: (boolean);
  'complete_ms'?: (number | string | Long);
  'flushed_id'?: (string);
  'uploaded_bytes'?: (number | string | Long);
  'uploaded_objects_count'?: (number | string | Long);
  'uploaded_docs_count'?: (number | string | Long);
  'docs_count'?: (number | string | Long);
  'result'?: (_quidditch_data_ShardSnapshot | null);
  'is_queued'?: (boolean);
  '_result'?: "result";
}

export interface ChainReport__Output {
  'repository': (string);
  'index_uuid': (string);
  'shard_id': (number);
  'chain': (string);
  'snapshot_id': (string);
  'is_primary': (boolean);
  'problem': (string);
  'has_gap': (boolean);
  'complete_ms': (number);
  'flushed_id': (string);
  'uploaded_bytes': (number);
  'uploaded_objects_count': (number);
  'uploaded_docs_count': (number);
  'docs_count': (number);
  'result'?: (_quidditch_data_ShardSnapshot__Output | null);
  'is_queued': (boolean);
  '_result'?: "result";
}
