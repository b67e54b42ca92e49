// Original file: proto/data.proto

import type { Long } from '@grpc/proto-loader';

export interface TotalHits {
  'value'?: (number | string | Long);
  'relation'?: (string);
}

export interface TotalHits__Output {
  'value': (number);
  'relation': (string);
}
