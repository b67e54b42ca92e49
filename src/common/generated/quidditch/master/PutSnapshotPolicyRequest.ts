// Original file: proto/snapshots.proto

import type { SnapshotPolicySpec as _quidditch_master_SnapshotPolicySpec, SnapshotPolicySpec__Output as _quidditch_master_SnapshotPolicySpec__Output } from '../../quidditch/master/SnapshotPolicySpec.js';
import type { Long } from '@grpc/proto-loader';

export interface PutSnapshotPolicyRequest {
  'name'?: (string);
  'spec'?: (_quidditch_master_SnapshotPolicySpec | null);
  'create_only'?: (boolean);
  'if_seq_no'?: (number | string | Long);
  '_if_seq_no'?: "if_seq_no";
}

export interface PutSnapshotPolicyRequest__Output {
  'name': (string);
  'spec': (_quidditch_master_SnapshotPolicySpec__Output | null);
  'create_only': (boolean);
  'if_seq_no'?: (number);
  '_if_seq_no'?: "if_seq_no";
}
