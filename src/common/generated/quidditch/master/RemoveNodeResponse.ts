// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface RemoveNodeResponse {
  'cluster_version'?: (number | string | Long);
  'warnings'?: (string)[];
}

export interface RemoveNodeResponse__Output {
  'cluster_version': (number);
  'warnings': (string)[];
}
