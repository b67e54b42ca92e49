// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface DeletedIndex {
  'index_name'?: (string);
  'index_uuid'?: (string);
  'shards_count'?: (number);
  'created_at_ms'?: (number | string | Long);
  'deleted_at_ms'?: (number | string | Long);
  'kept_until_ms'?: (number | string | Long);
  'unavailable_shards_count'?: (number);
  'lost_shards_count'?: (number);
  'unrestored_shards_count'?: (number);
  '_unavailable_shards_count'?: "unavailable_shards_count";
  '_lost_shards_count'?: "lost_shards_count";
  '_unrestored_shards_count'?: "unrestored_shards_count";
}

export interface DeletedIndex__Output {
  'index_name': (string);
  'index_uuid': (string);
  'shards_count': (number);
  'created_at_ms': (number);
  'deleted_at_ms': (number);
  'kept_until_ms': (number);
  'unavailable_shards_count'?: (number);
  'lost_shards_count'?: (number);
  'unrestored_shards_count'?: (number);
  '_unavailable_shards_count'?: "unavailable_shards_count";
  '_lost_shards_count'?: "lost_shards_count";
  '_unrestored_shards_count'?: "unrestored_shards_count";
}
