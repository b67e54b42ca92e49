// Original file: proto/raft.proto

import type { Long } from '@grpc/proto-loader';

export interface Incarnation {
  'id'?: (number | string | Long);
  'first_term'?: (number | string | Long);
  'former_addresses'?: (string)[];
}

export interface Incarnation__Output {
  'id': (number);
  'first_term': (number);
  'former_addresses': (string)[];
}
