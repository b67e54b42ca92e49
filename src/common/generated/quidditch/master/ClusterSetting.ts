// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface ClusterSetting {
  'key'?: (string);
  'value'?: (string);
  'default_value'?: (string);
  'is_set'?: (boolean);
  'is_known'?: (boolean);
  'expires_at_ms'?: (number | string | Long);
  'value_after_expiry'?: (string);
  '_expires_at_ms'?: "expires_at_ms";
  '_value_after_expiry'?: "value_after_expiry";
}

export interface ClusterSetting__Output {
  'key': (string);
  'value': (string);
  'default_value': (string);
  'is_set': (boolean);
  'is_known': (boolean);
  'expires_at_ms'?: (number);
  'value_after_expiry'?: (string);
  '_expires_at_ms'?: "expires_at_ms";
  '_value_after_expiry'?: "value_after_expiry";
}
