// Original file: proto/raft.proto

import type { Long } from '@grpc/proto-loader';

export interface Lineage {
  'incarnation_id'?: (number | string | Long);
  'first_term'?: (number | string | Long);
  'log_term'?: (number | string | Long);
}

export interface Lineage__Output {
  'incarnation_id': (number);
  'first_term': (number);
  'log_term': (number);
}
