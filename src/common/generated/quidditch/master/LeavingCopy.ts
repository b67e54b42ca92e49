// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface LeavingCopy {
  'index_name'?: (string);
  'shard_id'?: (number);
  'slot'?: (number);
  'is_primary'?: (boolean);
  'bytes'?: (number | string | Long);
  'other_copies_count'?: (number);
}

export interface LeavingCopy__Output {
  'index_name': (string);
  'shard_id': (number);
  'slot': (number);
  'is_primary': (boolean);
  'bytes': (number);
  'other_copies_count': (number);
}
