// Original file: proto/replication.proto

import type { Target as _quidditch_replication_Target, Target__Output as _quidditch_replication_Target__Output } from '../../quidditch/replication/Target.js';
import type { Operation as _quidditch_replication_Operation, Operation__Output as _quidditch_replication_Operation__Output } from '../../quidditch/replication/Operation.js';
import type { Long } from '@grpc/proto-loader';

export interface WriteRequest {
  'target'?: (_quidditch_replication_Target | null);
  'request_id'?: (string);
  'after_position'?: (number | string | Long);
  'is_retry'?: (boolean);
  'operations'?: (_quidditch_replication_Operation)[];
}

export interface WriteRequest__Output {
  'target': (_quidditch_replication_Target__Output | null);
  'request_id': (string);
  'after_position': (number);
  'is_retry': (boolean);
  'operations': (_quidditch_replication_Operation__Output)[];
}
