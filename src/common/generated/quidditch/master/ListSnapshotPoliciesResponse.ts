// Original file: proto/snapshots.proto

import type { SnapshotPolicyInfo as _quidditch_master_SnapshotPolicyInfo, SnapshotPolicyInfo__Output as _quidditch_master_SnapshotPolicyInfo__Output } from '../../quidditch/master/SnapshotPolicyInfo.js';

export interface ListSnapshotPoliciesResponse {
  'policies'?: (_quidditch_master_SnapshotPolicyInfo)[];
}

export interface ListSnapshotPoliciesResponse__Output {
  'policies': (_quidditch_master_SnapshotPolicyInfo__Output)[];
}
