// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface Recovery {
  'index_name'?: (string);
  'shard_id'?: (number);
  'slot'?: (number);
  'is_primary'?: (boolean);
  'source_node'?: (string);
  'target_node'?: (string);
  'moves_from'?: (string);
  'since_ms'?: (number | string | Long);
  'bytes_done'?: (number | string | Long);
  'bytes_total'?: (number | string | Long);
  'snapshot'?: (string);
  '_bytes_done'?: "bytes_done";
  '_bytes_total'?: "bytes_total";
  '_snapshot'?: "snapshot";
}

export interface Recovery__Output {
  'index_name': (string);
  'shard_id': (number);
  'slot': (number);
  'is_primary': (boolean);
  'source_node': (string);
  'target_node': (string);
  'moves_from': (string);
  'since_ms': (number);
  'bytes_done'?: (number);
  'bytes_total'?: (number);
  'snapshot'?: (string);
  '_bytes_done'?: "bytes_done";
  '_bytes_total'?: "bytes_total";
  '_snapshot'?: "snapshot";
}
