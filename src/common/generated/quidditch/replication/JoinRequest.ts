// Original file: proto/replication.proto

import type { Target as _quidditch_replication_Target, Target__Output as _quidditch_replication_Target__Output } from '../../quidditch/replication/Target.js';
import type { Long } from '@grpc/proto-loader';

export interface JoinRequest {
  'target'?: (_quidditch_replication_Target | null);
  'allocation_id'?: (string);
  'term'?: (number | string | Long);
}

export interface JoinRequest__Output {
  'target': (_quidditch_replication_Target__Output | null);
  'allocation_id': (string);
  'term': (number);
}
