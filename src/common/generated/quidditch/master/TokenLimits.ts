// Original file: proto/master.proto

import type { Long } from '@grpc/proto-loader';

export interface TokenLimits {
  'role'?: (string);
  'indices'?: (string)[];
  'revision'?: (number | string | Long);
}

export interface TokenLimits__Output {
  'role': (string);
  'indices': (string)[];
  'revision': (number);
}
