// Original file: proto/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface SetLogLevelRequest {
  'level'?: (string);
  'for_ms'?: (number | string | Long);
}

export interface SetLogLevelRequest__Output {
  'level': (string);
  'for_ms': (number);
}
