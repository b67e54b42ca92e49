// Original file: proto/data.proto

import type { Long } from '@grpc/proto-loader';

export interface ConnectionProblem {
  'address'?: (string);
  'reason'?: (string);
  'lasts_ms'?: (number | string | Long);
  'is_master'?: (boolean);
  'remedy'?: (string);
}

export interface ConnectionProblem__Output {
  'address': (string);
  'reason': (string);
  'lasts_ms': (number);
  'is_master': (boolean);
  'remedy': (string);
}
