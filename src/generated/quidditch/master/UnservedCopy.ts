// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface UnservedCopy {
  'node_id'?: (string);
  'docs_count'?: (number | string | Long);
  'primary_docs_count'?: (number | string | Long);
  '_docs_count'?: "docs_count";
  '_primary_docs_count'?: "primary_docs_count";
}

export interface UnservedCopy__Output {
  'node_id': (string);
  'docs_count'?: (number);
  'primary_docs_count'?: (number);
  '_docs_count'?: "docs_count";
  '_primary_docs_count'?: "primary_docs_count";
}
