// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface CloseIndexResponse {
  'acknowledged'?: (boolean);
  'cluster_version'?: (number | string | Long);
}

export interface CloseIndexResponse__Output {
  'acknowledged': (boolean);
  'cluster_version': (number);
}
