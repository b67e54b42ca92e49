// Original file: proto/lifecycle.proto

import type { Long } from '@grpc/proto-loader';

export interface LifecyclePolicyInfo {
  'name'?: (string);
  'policy_json'?: (string);
  'version'?: (number | string | Long);
  'updated_at_ms'?: (number | string | Long);
  'description'?: (string);
  'index_patterns'?: (string)[];
  'managed_indices'?: (number);
}

export interface LifecyclePolicyInfo__Output {
  'name': (string);
  'policy_json': (string);
  'version': (number);
  'updated_at_ms': (number);
  'description': (string);
  'index_patterns': (string)[];
  'managed_indices': (number);
}
