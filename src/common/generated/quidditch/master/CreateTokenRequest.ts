// Original file: proto/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface CreateTokenRequest {
  'name'?: (string);
  'role'?: (string);
  'expires_in_ms'?: (number | string | Long);
  'overlap_ms'?: (number | string | Long);
}

export interface CreateTokenRequest__Output {
  'name': (string);
  'role': (string);
  'expires_in_ms': (number);
  'overlap_ms': (number);
}
