// Original file: proto/snapshots.proto

import type { Long } from '@grpc/proto-loader';

export interface RestoredIndex {
  'name'?: (string);
  'uuid'?: (string);
  'source_name'?: (string);
  'snapshot'?: (string);
  'shards'?: (number);
  'documents'?: (number | string | Long);
  'existing_state'?: (string);
  'snapshot_ended_at_ms'?: (number | string | Long);
  'writing_stream'?: (string);
  'is_replacement_final'?: (boolean);
  '_is_replacement_final'?: "is_replacement_final";
}

export interface RestoredIndex__Output {
  'name': (string);
  'uuid': (string);
  'source_name': (string);
  'snapshot': (string);
  'shards': (number);
  'documents': (number);
  'existing_state': (string);
  'snapshot_ended_at_ms': (number);
  'writing_stream': (string);
  'is_replacement_final'?: (boolean);
  '_is_replacement_final'?: "is_replacement_final";
}
