// Original file: proto/data.proto

import type { Long } from '@grpc/proto-loader';

export interface CallRepositoryResponse {
  'content'?: (Buffer | Uint8Array | string);
  'fault'?: (string);
  'stored_bytes'?: (number | string | Long);
  'keys'?: (string)[];
  'next_page'?: (string);
  'deleted_count'?: (number);
  'has_more'?: (boolean);
  '_next_page'?: "next_page";
}

export interface CallRepositoryResponse__Output {
  'content': (Buffer);
  'fault': (string);
  'stored_bytes': (number);
  'keys': (string)[];
  'next_page'?: (string);
  'deleted_count': (number);
  'has_more': (boolean);
  '_next_page'?: "next_page";
}
