// Original file: proto/snapshots.proto

import type { Long } from '@grpc/proto-loader';

export interface SnapshotPolicyRun {
  'snapshot'?: (string);
  'started_at_ms'?: (number | string | Long);
  'ended_at_ms'?: (number | string | Long);
  'failure'?: (string);
}

export interface SnapshotPolicyRun__Output {
  'snapshot': (string);
  'started_at_ms': (number);
  'ended_at_ms': (number);
  'failure': (string);
}
