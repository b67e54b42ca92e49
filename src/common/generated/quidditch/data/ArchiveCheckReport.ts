// Original file: proto/data.proto

import type { Long } from '@grpc/proto-loader';

export interface ArchiveCheckReport {
  'id'?: (string);
  'has_mark'?: (boolean);
  'read_bytes'?: (number | string | Long);
  'problem'?: (string);
  'has_passed'?: (boolean);
  'defect'?: (string);
}

export interface ArchiveCheckReport__Output {
  'id': (string);
  'has_mark': (boolean);
  'read_bytes': (number);
  'problem': (string);
  'has_passed': (boolean);
  'defect': (string);
}
