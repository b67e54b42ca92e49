// Original file: proto/replication.proto

import type { Long } from '@grpc/proto-loader';

export interface Outcome {
  'result'?: (string);
  'sequence'?: (number | string | Long);
  'term'?: (number | string | Long);
  'version'?: (number | string | Long);
  'error_type'?: (string);
  'reason'?: (string);
}

export interface Outcome__Output {
  'result': (string);
  'sequence': (number);
  'term': (number);
  'version': (number);
  'error_type': (string);
  'reason': (string);
}
