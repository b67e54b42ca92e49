// Original file: proto/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface ListEventsRequest {
  'cursor'?: (string);
  'known_after_version'?: (number | string | Long);
  'known_until_version'?: (number | string | Long);
}

export interface ListEventsRequest__Output {
  'cursor': (string);
  'known_after_version': (number);
  'known_until_version': (number);
}
