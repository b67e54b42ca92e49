// Original file: proto/data.proto

import type { Long } from '@grpc/proto-loader';

export interface GetNodeStatsRequest {
  'include_shards'?: (boolean);
  'cluster_uuid'?: (string);
  'epoch'?: (number | string | Long);
  'include_load'?: (boolean);
  '_cluster_uuid'?: "cluster_uuid";
  '_epoch'?: "epoch";
  '_include_load'?: "include_load";
}

export interface GetNodeStatsRequest__Output {
  'include_shards': (boolean);
  'cluster_uuid'?: (string);
  'epoch'?: (number);
  'include_load'?: (boolean);
  '_cluster_uuid'?: "cluster_uuid";
  '_epoch'?: "epoch";
  '_include_load'?: "include_load";
}
