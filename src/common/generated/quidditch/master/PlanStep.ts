// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface PlanStep {
  'round'?: (number);
  'kind'?: (string);
  'cause'?: (string);
  'index_name'?: (string);
  'shard_id'?: (number);
  'slot'?: (number);
  'is_primary'?: (boolean);
  'from_node'?: (string);
  'to_node'?: (string);
  'bytes'?: (number | string | Long);
  'redundancy'?: (number);
}

export interface PlanStep__Output {
  'round': (number);
  'kind': (string);
  'cause': (string);
  'index_name': (string);
  'shard_id': (number);
  'slot': (number);
  'is_primary': (boolean);
  'from_node': (string);
  'to_node': (string);
  'bytes': (number);
  'redundancy': (number);
}
