// Original file: proto/replication.proto

import type { Long } from '@grpc/proto-loader';

export interface LogPoint {
  'position'?: (number | string | Long);
  'sequence'?: (number | string | Long);
  'bytes'?: (number | string | Long);
}

export interface LogPoint__Output {
  'position': (number);
  'sequence': (number);
  'bytes': (number);
}
