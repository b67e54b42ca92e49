// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface RetryFailedResponse {
  'shards_count'?: (number | string | Long);
  'cluster_version'?: (number | string | Long);
}

export interface RetryFailedResponse__Output {
  'shards_count': (number);
  'cluster_version': (number);
}
