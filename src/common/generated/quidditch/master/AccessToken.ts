// Original file: proto/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface AccessToken {
  'name'?: (string);
  'role'?: (string);
  'created_at_ms'?: (number | string | Long);
  'expires_at_ms'?: (number | string | Long);
  'created_by'?: (string);
  'former_expires_at_ms'?: (number | string | Long);
  'indices'?: (string)[];
  '_former_expires_at_ms'?: "former_expires_at_ms";
}

export interface AccessToken__Output {
  'name': (string);
  'role': (string);
  'created_at_ms': (number);
  'expires_at_ms': (number);
  'created_by': (string);
  'former_expires_at_ms'?: (number);
  'indices': (string)[];
  '_former_expires_at_ms'?: "former_expires_at_ms";
}
