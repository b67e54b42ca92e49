// Original file: proto/admin.proto

import type { Finding as _quidditch_master_Finding, Finding__Output as _quidditch_master_Finding__Output } from '../../quidditch/master/Finding.js';
import type { PendingOperation as _quidditch_master_PendingOperation, PendingOperation__Output as _quidditch_master_PendingOperation__Output } from '../../quidditch/master/PendingOperation.js';
import type { Long } from '@grpc/proto-loader';

export interface ListFindingsResponse {
  'findings'?: (_quidditch_master_Finding)[];
  'seen_by'?: (string);
  'now_ms'?: (number | string | Long);
  'pending'?: (_quidditch_master_PendingOperation)[];
}

export interface ListFindingsResponse__Output {
  'findings': (_quidditch_master_Finding__Output)[];
  'seen_by': (string);
  'now_ms': (number);
  'pending': (_quidditch_master_PendingOperation__Output)[];
}
