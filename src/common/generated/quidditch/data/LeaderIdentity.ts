// Original file: proto/data.proto

import type { Long } from '@grpc/proto-loader';

export interface LeaderIdentity {
  'cluster_uuid'?: (string);
  'epoch'?: (number | string | Long);
  'process_uuid'?: (string);
  '_process_uuid'?: "process_uuid";
}

export interface LeaderIdentity__Output {
  'cluster_uuid': (string);
  'epoch': (number);
  'process_uuid'?: (string);
  '_process_uuid'?: "process_uuid";
}
