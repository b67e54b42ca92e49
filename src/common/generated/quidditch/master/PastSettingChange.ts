// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface PastSettingChange {
  'version'?: (number | string | Long);
  'at_ms'?: (number | string | Long);
  'cause'?: (string);
  'owner'?: (string);
  'origin'?: (string);
  'key'?: (string);
  'old_value'?: (string);
  'new_value'?: (string);
  'expires_at_ms'?: (number | string | Long);
  '_old_value'?: "old_value";
  '_new_value'?: "new_value";
  '_expires_at_ms'?: "expires_at_ms";
}

export interface PastSettingChange__Output {
  'version': (number);
  'at_ms': (number);
  'cause': (string);
  'owner': (string);
  'origin': (string);
  'key': (string);
  'old_value'?: (string);
  'new_value'?: (string);
  'expires_at_ms'?: (number);
  '_old_value'?: "old_value";
  '_new_value'?: "new_value";
  '_expires_at_ms'?: "expires_at_ms";
}
