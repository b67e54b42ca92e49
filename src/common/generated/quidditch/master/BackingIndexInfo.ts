// Original file: proto/lifecycle.proto

import type { Long } from '@grpc/proto-loader';

export interface BackingIndexInfo {
  'name'?: (string);
  'uuid'?: (string);
  'generation'?: (number);
  'created_at_ms'?: (number | string | Long);
  'rolled_over_at_ms'?: (number | string | Long);
  'documents'?: (number | string | Long);
  'bytes'?: (number | string | Long);
  '_documents'?: "documents";
  '_bytes'?: "bytes";
}

export interface BackingIndexInfo__Output {
  'name': (string);
  'uuid': (string);
  'generation': (number);
  'created_at_ms': (number);
  'rolled_over_at_ms': (number);
  'documents'?: (number);
  'bytes'?: (number);
  '_documents'?: "documents";
  '_bytes'?: "bytes";
}
