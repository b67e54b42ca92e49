// Original file: proto/replication.proto

import type { Long } from '@grpc/proto-loader';

export interface ReplicaState {
  'allocation_id'?: (string);
  'term'?: (number | string | Long);
  'position'?: (number | string | Long);
}

export interface ReplicaState__Output {
  'allocation_id': (string);
  'term': (number);
  'position': (number);
}
