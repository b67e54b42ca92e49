// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface MoveEntry {
  'seq'?: (number | string | Long);
  'cluster_version'?: (number | string | Long);
  'at_ms'?: (number | string | Long);
  'index_name'?: (string);
  'index_uuid'?: (string);
  'shard_id'?: (number);
  'slot'?: (number);
  'allocation_id'?: (string);
  'event'?: (string);
  'from_node'?: (string);
  'to_node'?: (string);
  'reason'?: (string);
  'plan_id'?: (string);
  'origin'?: (string);
}

export interface MoveEntry__Output {
  'seq': (number);
  'cluster_version': (number);
  'at_ms': (number);
  'index_name': (string);
  'index_uuid': (string);
  'shard_id': (number);
  'slot': (number);
  'allocation_id': (string);
  'event': (string);
  'from_node': (string);
  'to_node': (string);
  'reason': (string);
  'plan_id': (string);
  'origin': (string);
}
