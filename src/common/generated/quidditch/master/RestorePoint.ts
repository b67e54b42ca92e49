// Original file: proto/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface RestorePoint {
  'repository'?: (string);
  'policy'?: (string);
  'is_known'?: (boolean);
  'restorable_at_ms'?: (number | string | Long);
  'tested_at_ms'?: (number | string | Long);
  'missing_indices_count'?: (number);
}

export interface RestorePoint__Output {
  'repository': (string);
  'policy': (string);
  'is_known': (boolean);
  'restorable_at_ms': (number);
  'tested_at_ms': (number);
  'missing_indices_count': (number);
}
