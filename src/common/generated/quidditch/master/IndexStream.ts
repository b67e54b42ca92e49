// Original file: proto/master.proto

import type { Long } from '@grpc/proto-loader';

export interface IndexStream {
  'name'?: (string);
  'generation'?: (number | string | Long);
  'timestamp_field'?: (string);
}

export interface IndexStream__Output {
  'name': (string);
  'generation': (number);
  'timestamp_field': (string);
}
