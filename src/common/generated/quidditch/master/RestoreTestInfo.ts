// Original file: proto/snapshots.proto

import type { Long } from '@grpc/proto-loader';

export interface RestoreTestInfo {
  'snapshot'?: (string);
  'snapshot_uuid'?: (string);
  'state'?: (string);
  'reason'?: (string);
  'started_at_ms'?: (number | string | Long);
  'ended_at_ms'?: (number | string | Long);
  'total_shards'?: (number);
  'tested_shards'?: (number);
}

export interface RestoreTestInfo__Output {
  'snapshot': (string);
  'snapshot_uuid': (string);
  'state': (string);
  'reason': (string);
  'started_at_ms': (number);
  'ended_at_ms': (number);
  'total_shards': (number);
  'tested_shards': (number);
}
