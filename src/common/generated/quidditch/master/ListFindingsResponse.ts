// Original file: proto/admin.proto

import type { Finding as _quidditch_master_Finding, Finding__Output as _quidditch_master_Finding__Output } from '../../quidditch/master/Finding.js';
import type { PendingOperation as _quidditch_master_PendingOperation, PendingOperation__Output as _quidditch_master_PendingOperation__Output } from '../../quidditch/master/PendingOperation.js';
import type { RestorePoint as _quidditch_master_RestorePoint, RestorePoint__Output as _quidditch_master_RestorePoint__Output } from '../../quidditch/master/RestorePoint.js';
import type { Long } from '@grpc/proto-loader';

export interface ListFindingsResponse {
  'findings'?: (_quidditch_master_Finding)[];
  'seen_by'?: (string);
  'now_ms'?: (number | string | Long);
  'pending'?: (_quidditch_master_PendingOperation)[];
  'restore_points'?: (_quidditch_master_RestorePoint)[];
}

export interface ListFindingsResponse__Output {
  'findings': (_quidditch_master_Finding__Output)[];
  'seen_by': (string);
  'now_ms': (number);
  'pending': (_quidditch_master_PendingOperation__Output)[];
  'restore_points': (_quidditch_master_RestorePoint__Output)[];
}
