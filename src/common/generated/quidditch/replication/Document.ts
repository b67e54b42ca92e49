// Original file: proto/replication.proto

import type { Long } from '@grpc/proto-loader';

export interface Document {
  'id'?: (string);
  'sequence'?: (number | string | Long);
  'term'?: (number | string | Long);
  'version'?: (number | string | Long);
  'body'?: (Buffer | Uint8Array | string);
}

export interface Document__Output {
  'id': (string);
  'sequence': (number);
  'term': (number);
  'version': (number);
  'body': (Buffer);
}
