// Original file: proto/data.proto

import type { Long } from '@grpc/proto-loader';

export interface CompareCopyResponse {
  'history'?: (string);
  'changed_count'?: (number | string | Long);
  'changed_ids'?: (string)[];
  '_changed_count'?: "changed_count";
}

export interface CompareCopyResponse__Output {
  'history': (string);
  'changed_count'?: (number);
  'changed_ids': (string)[];
  '_changed_count'?: "changed_count";
}
