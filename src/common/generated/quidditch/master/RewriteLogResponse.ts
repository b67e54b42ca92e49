// Original file: proto/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface RewriteLogResponse {
  'log_position'?: (number | string | Long);
  'version'?: (number | string | Long);
}

export interface RewriteLogResponse__Output {
  'log_position': (number);
  'version': (number);
}
