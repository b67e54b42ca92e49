// Original file: proto/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface RevokeTokenResponse {
  'cluster_version'?: (number | string | Long);
}

export interface RevokeTokenResponse__Output {
  'cluster_version': (number);
}
