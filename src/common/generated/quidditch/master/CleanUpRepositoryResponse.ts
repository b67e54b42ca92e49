// Original file: proto/snapshots.proto

import type { Long } from '@grpc/proto-loader';

export interface CleanUpRepositoryResponse {
  'deleted_objects'?: (number | string | Long);
  'deleted_bytes'?: (number | string | Long);
}

export interface CleanUpRepositoryResponse__Output {
  'deleted_objects': (number);
  'deleted_bytes': (number);
}
