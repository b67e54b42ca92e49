// Original file: proto/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface PendingOperation {
  'kind'?: (string);
  'subject'?: (string);
  'text'?: (string);
  'owner'?: (string);
  'since_ms'?: (number | string | Long);
  'ends_at_ms'?: (number | string | Long);
  'cancel_command'?: (string);
}

export interface PendingOperation__Output {
  'kind': (string);
  'subject': (string);
  'text': (string);
  'owner': (string);
  'since_ms': (number);
  'ends_at_ms': (number);
  'cancel_command': (string);
}
