// Original file: proto/data.proto

import type { Long } from '@grpc/proto-loader';

export interface RestoreTestReport {
  'id'?: (string);
  'is_done'?: (boolean);
  'failure'?: (string);
  'is_damaged'?: (boolean);
  'restored_bytes'?: (number | string | Long);
  'docs_count'?: (number | string | Long);
}

export interface RestoreTestReport__Output {
  'id': (string);
  'is_done': (boolean);
  'failure': (string);
  'is_damaged': (boolean);
  'restored_bytes': (number);
  'docs_count': (number);
}
