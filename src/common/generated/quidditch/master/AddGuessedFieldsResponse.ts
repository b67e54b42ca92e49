// Original file: proto/master.proto

import type { Long } from '@grpc/proto-loader';

export interface AddGuessedFieldsResponse {
  'index_version'?: (number | string | Long);
  'is_full'?: (boolean);
  'is_deferred'?: (boolean);
  'problem'?: (string);
}

export interface AddGuessedFieldsResponse__Output {
  'index_version': (number);
  'is_full': (boolean);
  'is_deferred': (boolean);
  'problem': (string);
}
