// Original file: proto/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface SetLogLevelResponse {
  'node_id'?: (string);
  'level'?: (string);
  'until_ms'?: (number | string | Long);
  'configured_level'?: (string);
}

export interface SetLogLevelResponse__Output {
  'node_id': (string);
  'level': (string);
  'until_ms': (number);
  'configured_level': (string);
}
