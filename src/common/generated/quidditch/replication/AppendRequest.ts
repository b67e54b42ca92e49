// Original file: proto/replication.proto

import type { Target as _quidditch_replication_Target, Target__Output as _quidditch_replication_Target__Output } from '../../quidditch/replication/Target.js';
import type { History as _quidditch_replication_History, History__Output as _quidditch_replication_History__Output } from '../../quidditch/replication/History.js';
import type { Repair as _quidditch_replication_Repair, Repair__Output as _quidditch_replication_Repair__Output } from '../../quidditch/replication/Repair.js';
import type { Long } from '@grpc/proto-loader';

export interface AppendRequest {
  'target'?: (_quidditch_replication_Target | null);
  'allocation_id'?: (string);
  'term'?: (number | string | Long);
  'history'?: (_quidditch_replication_History | null);
  'entries'?: (Buffer | Uint8Array | string)[];
  'repair'?: (_quidditch_replication_Repair | null);
  'respond_within_ms'?: (number);
  'may_be_reset'?: (boolean);
  '_respond_within_ms'?: "respond_within_ms";
  '_may_be_reset'?: "may_be_reset";
}

export interface AppendRequest__Output {
  'target': (_quidditch_replication_Target__Output | null);
  'allocation_id': (string);
  'term': (number);
  'history': (_quidditch_replication_History__Output | null);
  'entries': (Buffer)[];
  'repair': (_quidditch_replication_Repair__Output | null);
  'respond_within_ms'?: (number);
  'may_be_reset'?: (boolean);
  '_respond_within_ms'?: "respond_within_ms";
  '_may_be_reset'?: "may_be_reset";
}
