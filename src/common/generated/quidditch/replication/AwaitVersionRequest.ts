// Original file: proto/replication.proto

import type { Long } from '@grpc/proto-loader';

export interface AwaitVersionRequest {
  'version'?: (number | string | Long);
}

export interface AwaitVersionRequest__Output {
  'version': (number);
}
