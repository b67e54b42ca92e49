// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface OpenIndexResponse {
  'acknowledged'?: (boolean);
  'cluster_version'?: (number | string | Long);
}

export interface OpenIndexResponse__Output {
  'acknowledged': (boolean);
  'cluster_version': (number);
}
