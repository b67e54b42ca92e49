// Original file: proto/snapshots.proto

import type { SnapshotPolicySpec as _quidditch_master_SnapshotPolicySpec, SnapshotPolicySpec__Output as _quidditch_master_SnapshotPolicySpec__Output } from '../../quidditch/master/SnapshotPolicySpec.js';
import type { SnapshotPolicyRun as _quidditch_master_SnapshotPolicyRun, SnapshotPolicyRun__Output as _quidditch_master_SnapshotPolicyRun__Output } from '../../quidditch/master/SnapshotPolicyRun.js';
import type { Long } from '@grpc/proto-loader';

export interface SnapshotPolicyInfo {
  'name'?: (string);
  'spec'?: (_quidditch_master_SnapshotPolicySpec | null);
  'seq_no'?: (number | string | Long);
  'updated_at_ms'?: (number | string | Long);
  'enabled_at_ms'?: (number | string | Long);
  'next_creation_at_ms'?: (number | string | Long);
  'next_deletion_at_ms'?: (number | string | Long);
  'next_test_at_ms'?: (number | string | Long);
  'running_snapshot'?: (string);
  'last_success'?: (_quidditch_master_SnapshotPolicyRun | null);
  'last_failure'?: (_quidditch_master_SnapshotPolicyRun | null);
  'last_deletion'?: (_quidditch_master_SnapshotPolicyRun | null);
  'last_test'?: (_quidditch_master_SnapshotPolicyRun | null);
  'restorable_at_ms'?: (number | string | Long);
}

export interface SnapshotPolicyInfo__Output {
  'name': (string);
  'spec': (_quidditch_master_SnapshotPolicySpec__Output | null);
  'seq_no': (number);
  'updated_at_ms': (number);
  'enabled_at_ms': (number);
  'next_creation_at_ms': (number);
  'next_deletion_at_ms': (number);
  'next_test_at_ms': (number);
  'running_snapshot': (string);
  'last_success': (_quidditch_master_SnapshotPolicyRun__Output | null);
  'last_failure': (_quidditch_master_SnapshotPolicyRun__Output | null);
  'last_deletion': (_quidditch_master_SnapshotPolicyRun__Output | null);
  'last_test': (_quidditch_master_SnapshotPolicyRun__Output | null);
  'restorable_at_ms': (number);
}
