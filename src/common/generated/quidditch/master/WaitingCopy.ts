// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface WaitingCopy {
  'reason'?: (string);
  'since_ms'?: (number | string | Long);
  'failed_attempts'?: (number);
  'detail'?: (string);
  'next_try_in_ms'?: (number | string | Long);
  '_next_try_in_ms'?: "next_try_in_ms";
}

export interface WaitingCopy__Output {
  'reason': (string);
  'since_ms': (number);
  'failed_attempts': (number);
  'detail': (string);
  'next_try_in_ms'?: (number);
  '_next_try_in_ms'?: "next_try_in_ms";
}
