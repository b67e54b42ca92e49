// Original file: proto/raft.proto

import type { Long } from '@grpc/proto-loader';

export interface DurablePosition {
  'term'?: (number | string | Long);
  'vote'?: (number | string | Long);
  'log_index'?: (number | string | Long);
  'log_term'?: (number | string | Long);
  'commit_log_index'?: (number | string | Long);
}

export interface DurablePosition__Output {
  'term': (number);
  'vote': (number);
  'log_index': (number);
  'log_term': (number);
  'commit_log_index': (number);
}
