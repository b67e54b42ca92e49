// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface UnservedCopy {
  'node_id'?: (string);
  'docs_count'?: (number | string | Long);
  'primary_docs_count'?: (number | string | Long);
  'own_text'?: (string);
  'primary_own_text'?: (string);
  'is_newest'?: (boolean);
  '_docs_count'?: "docs_count";
  '_primary_docs_count'?: "primary_docs_count";
  '_own_text'?: "own_text";
  '_primary_own_text'?: "primary_own_text";
  '_is_newest'?: "is_newest";
}

export interface UnservedCopy__Output {
  'node_id': (string);
  'docs_count'?: (number);
  'primary_docs_count'?: (number);
  'own_text'?: (string);
  'primary_own_text'?: (string);
  'is_newest'?: (boolean);
  '_docs_count'?: "docs_count";
  '_primary_docs_count'?: "primary_docs_count";
  '_own_text'?: "own_text";
  '_primary_own_text'?: "primary_own_text";
  '_is_newest'?: "is_newest";
}
