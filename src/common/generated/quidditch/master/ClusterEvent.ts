// Original file: proto/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface ClusterEvent {
  'at_ms'?: (number | string | Long);
  'kind'?: (string);
  'subject'?: (string);
  'text'?: (string);
}

export interface ClusterEvent__Output {
  'at_ms': (number);
  'kind': (string);
  'subject': (string);
  'text': (string);
}
