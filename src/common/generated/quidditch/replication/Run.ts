// Original file: proto/replication.proto

import type { Long } from '@grpc/proto-loader';

export interface Run {
  'id'?: (string);
  'term'?: (number | string | Long);
  'first'?: (number | string | Long);
}

export interface Run__Output {
  'id': (string);
  'term': (number);
  'first': (number);
}
