// Original file: proto/master.proto

import type { Long } from '@grpc/proto-loader';

export interface GetAccessRequest {
  'token'?: (string);
  'knows_limits'?: (boolean);
  'checked_name'?: (string);
  'revision'?: (number | string | Long);
}

export interface GetAccessRequest__Output {
  'token': (string);
  'knows_limits': (boolean);
  'checked_name': (string);
  'revision': (number);
}
