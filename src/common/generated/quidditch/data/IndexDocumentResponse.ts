// Original file: proto/data.proto

import type { Long } from '@grpc/proto-loader';

export interface IndexDocumentResponse {
  'acknowledged'?: (boolean);
  'doc_id'?: (string);
  'version'?: (number | string | Long);
}

export interface IndexDocumentResponse__Output {
  'acknowledged': (boolean);
  'doc_id': (string);
  'version': (number);
}
