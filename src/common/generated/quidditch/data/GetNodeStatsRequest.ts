// Original file: proto/data.proto

import type { Long } from '@grpc/proto-loader';

export interface GetNodeStatsRequest {
  'include_shards'?: (boolean);
  'cluster_uuid'?: (string);
  'epoch'?: (number | string | Long);
  'include_load'?: (boolean);
  'cluster_version'?: (number | string | Long);
  '_cluster_uuid'?: "cluster_uuid";
  '_epoch'?: "epoch";
  '_include_load'?: "include_load";
  '_cluster_version'?: "cluster_version";
}

export interface GetNodeStatsRequest__Output {
  'include_shards': (boolean);
  'cluster_uuid'?: (string);
  'epoch'?: (number);
  'include_load'?: (boolean);
  'cluster_version'?: (number);
  '_cluster_uuid'?: "cluster_uuid";
  '_epoch'?: "epoch";
  '_include_load'?: "include_load";
  '_cluster_version'?: "cluster_version";
}
