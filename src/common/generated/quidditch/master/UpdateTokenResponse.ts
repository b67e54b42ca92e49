// Original file: proto/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface UpdateTokenResponse {
  'cluster_version'?: (number | string | Long);
  'warnings'?: (string)[];
}

export interface UpdateTokenResponse__Output {
  'cluster_version': (number);
  'warnings': (string)[];
}
